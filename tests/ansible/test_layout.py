"""site.yml is a table of contents, each playbook first decides, and a role knows only the decision."""

import re
from pathlib import Path
from typing import Any, get_type_hints

import pytest
import yaml

from roles.decide.decisions import site
from roles.decide.decisions.decide import STEPS
from roles.decide.decisions.lab import Lab
from tests import ROOT

pytestmark = pytest.mark.smoke

ROLES = sorted(path.parent.name for path in ROOT.glob("roles/*/tasks"))


def load(path: Path) -> Any:
    return yaml.safe_load(path.read_text(encoding="utf-8"))


def text_of(role: str) -> str:
    """Without comments."""
    files = [*(ROOT / "roles" / role).rglob("*.yml"), *(ROOT / "roles" / role).rglob("*.j2")]
    return re.sub(r"(?m)(^| )# .*", "", "".join(file.read_text() for file in files))


def test_site_only_imports_the_steps_in_order() -> None:
    imports = load(ROOT / "site.yml")
    files = [each["ansible.builtin.import_playbook"] for each in imports]

    assert files == [f"playbooks/{step}.yml" for step in site.STEPS]
    assert [each["name"] for each in imports] == [load(ROOT / file)[0]["name"] for file in files], "as in the output"
    assert not any("when" in each for each in imports)


def test_each_step_has_a_playbook() -> None:
    assert {file.stem for file in ROOT.glob("playbooks/*.yml")} == set(STEPS)


@pytest.mark.parametrize("step", STEPS)
def test_playbook_first_decides_and_needs_no_ansible_cfg(step: str) -> None:
    """The user's own inventory, roles path and strategy replace those of the lab."""
    (play,) = load(ROOT / "playbooks" / f"{step}.yml")
    first = play["roles"][0]

    assert (play["hosts"], play["strategy"]) == ("localhost", "linear")
    assert (first["role"], first["decide_step"], "pre_tasks" in play) == ("../../roles/decide", step, False)
    assert play.get("tags", play["roles"][1].get("tags")) == step
    assert all(each["role"].startswith("../../roles/") for each in play["roles"])


@pytest.mark.parametrize("role", ROLES)
def test_role_needs_no_collection(role: str) -> None:
    """The lab installs only ansible-core. Its modules start faster than those for Docker, Helm and Kubernetes."""
    assert set(re.findall(r"^ +(\w+\.\w+)\.\w+:", text_of(role), re.MULTILINE)) == {"ansible.builtin"}


@pytest.mark.parametrize("role", ROLES)
def test_role_uses_only_the_decision_and_its_own_variables(role: str) -> None:
    text = text_of(role)
    expressions = " ".join(re.findall(r"(?s)\{\{.*?\}\}", text) + re.findall(r"(?:when|that|until): .*", text))
    others = "|".join(sorted({*ROLES, "lab"} - {role}))

    assert re.findall(rf"(?<![\w.'/-])(?:{others})_\w+", expressions) in ([], ["lab_registry_port"])  # in an error
    assert re.findall(r"_role:|_tasks: \.\./", text) == []
    assert set(re.findall(r"\blab\.(\w+)", expressions)) <= set(get_type_hints(Lab))


def test_empty_error_output_falls_back_to_the_message() -> None:
    """A command that cannot start has an empty stderr, which `default` replaces only with a second argument."""
    fallbacks = re.findall(r"stderr \| default\((.*?)\)", "".join(map(text_of, ROLES)))
    assert fallbacks
    assert [fallback for fallback in fallbacks if not fallback.endswith(", true")] == []
