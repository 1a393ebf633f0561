"""The playbooks are a table of contents, and a role says what it takes."""

import re
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.ansible.conftest import ROOT

pytestmark = pytest.mark.smoke

ROLES = sorted(path.name for path in (ROOT / "roles").iterdir())
PLAYBOOKS = sorted(path.name for path in (ROOT / "playbooks").glob("*.yml"))
WIRING = ROOT / "inventory" / "group_vars" / "lab" / "wiring.yml"


def load(path: Path) -> Any:
    return yaml.safe_load(path.read_text(encoding="utf-8"))


def test_site_only_imports_the_steps_in_order() -> None:
    site = load(ROOT / "site.yml")
    plays = [load(ROOT / play["ansible.builtin.import_playbook"])[0] for play in site]
    assert list(dict.fromkeys(play["tags"] for play in plays)) == load(WIRING)["lab_steps"]
    assert all(set(play) <= {"name", "ansible.builtin.import_playbook", "vars", "when"} for play in site)


@pytest.mark.parametrize("role", ROLES)
def test_role_needs_no_collection(role: str) -> None:
    """The lab installs only ansible-core. Its modules start faster than those for Docker, Helm and Kubernetes."""
    tasks = "".join(file.read_text() for file in (ROOT / "roles" / role / "tasks").iterdir())
    assert set(re.findall(r"^ +(\w+\.\w+)\.\w+:", tasks, re.MULTILINE)) == {"ansible.builtin"}


@pytest.mark.parametrize("role", ROLES)
def test_role_defaults_are_prefixed_and_specified(role: str) -> None:
    defaults = load(ROOT / "roles" / role / "defaults" / "main.yml")
    specification = load(ROOT / "roles" / role / "meta" / "argument_specs.yml")["argument_specs"]["main"]["options"]
    assert all(name.startswith(f"{role}_") for name in defaults)
    assert set(defaults) == set(specification)


def test_every_entry_point_is_specified() -> None:
    files = [*ROOT.glob("playbooks/**/*.yml"), *ROOT.glob("roles/*/tasks/*.yml")]
    text = "".join(file.read_text() for file in files)
    used = re.findall(r"roles/(\w+)\n +tasks_from: (\w+)", text) + re.findall(r"/(\w+)/tasks/(\w+)\.yml\n", text)

    specified = {role: load(ROOT / "roles" / role / "meta" / "argument_specs.yml")["argument_specs"] for role in ROLES}
    assert used
    assert [(role, entry) for role, entry in used if entry not in specified[role]] == []


def test_inventory_sets_only_variables_of_roles() -> None:
    taken = {name for role in ROLES for name in load(ROOT / "roles" / role / "defaults" / "main.yml")}
    assert {name for name in load(WIRING) if not re.match("ansible_|lab_(?!platform_)", name)} <= taken


@pytest.mark.parametrize("playbook", PLAYBOOKS)
def test_playbook_needs_no_ansible_cfg(playbook: str) -> None:
    """The user's own inventory, roles path and strategy replace those of the lab."""
    text = (ROOT / "playbooks" / playbook).read_text()
    plays = yaml.safe_load(text)
    for play in plays:
        assert (play["hosts"], play["strategy"]) == ("localhost", "linear")
        assert play["tags"] == playbook.removeprefix("start_").removeprefix("replace_").removesuffix(".yml")
        assert play["vars"]["lab_step"] == play["tags"]

    first_task = next(task for task in plays[0]["tasks"] if "ansible.builtin.assert" not in task)
    assert first_task["ansible.builtin.import_tasks"] == "tasks/target.yml"
    assert text.count("_role:") == text.count("name: ../../roles/")


def test_empty_error_output_falls_back_to_the_message() -> None:
    """A command that cannot start has an empty stderr, which `default` replaces only with a second argument."""
    tasks = "".join(file.read_text() for file in (ROOT / "roles").glob("*/tasks/*.yml"))
    fallbacks = re.findall(r"stderr \| default\((.*?)\)", tasks)
    assert fallbacks
    assert [fallback for fallback in fallbacks if not fallback.endswith(", true")] == []
