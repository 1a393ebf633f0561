"""Facts that must be in a second place, which no type can name. Each test names that place."""

import re
import sys
import tomllib
from importlib.metadata import packages_distributions
from pathlib import Path

import pytest
import yaml

from raft_zmq.measures import Counters
from raftlab.drills.table import DRILLS, MEMORY_SHARE_MAX
from raftlab.experiments.commands.server import KINDS
from raftlab.experiments.fault_injectors import DiskFaults, NetworkFaults, ProcessFaults
from raftlab.experiments.platforms import PLACES

ROOT = Path(__file__).parents[3]
INJECTORS = (ProcessFaults, DiskFaults, NetworkFaults)


def missing(page: str, texts) -> list[str]:
    text = (ROOT / page).read_text(encoding="utf-8")
    return [each for each in texts if each not in text]


def test_node_increases_each_counter():
    source = "".join(file.read_text(encoding="utf-8") for file in (ROOT / "raft_zmq").rglob("*.py"))
    assert [name for name in Counters.__struct_fields__ if f"counters.{name} += " not in source] == []


def test_package_declares_each_library_that_it_imports():
    project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    requirements = [*project["dependencies"], *project["optional-dependencies"]["databases"]]
    declared = {re.match(r"[\w-]+", requirement)[0].lower() for requirement in requirements}

    own = {"client", "raft_zmq", "raftlab"}
    source = "".join(file.read_text(encoding="utf-8") for package in own for file in (ROOT / package).rglob("*.py"))
    imported = set(re.findall(r"(?m)^(?:from|import) (\w+)", source)) - own - sys.stdlib_module_names

    distributions = packages_distributions()
    needed = {distributions[name][0].lower().replace("_", "-") for name in imported & distributions.keys()}
    assert "msgspec" in needed
    assert needed - declared == set(), "add them to pyproject.toml"


def test_pages_list_each_place_and_platform():
    platforms = [f"`{platform.__name__}`" for place in PLACES.values() for platform in place if platform]
    assert missing("docs/architecture.md", platforms) == []
    assert missing("docs/experiments.md", [f"| `--on {name}`" for name in PLACES]) == []


def test_map_lists_the_actions_of_injectors():
    rows = (ROOT / "docs/architecture.md").read_text(encoding="utf-8").splitlines()
    for injector in INJECTORS:
        (row,) = (row for row in rows if row.startswith(f"| `{injector.__name__}` |"))
        assert set(re.findall(r"`([a-z_]+)`", row)) == injector.actions, "correct the row in docs/architecture.md"


@pytest.mark.parametrize("page", ["docs/test-your-server.md", "docs/es/test-your-server.md"])
def test_page_lists_templates_and_actions(page):
    actions = [action for injector in INJECTORS for action in injector.actions]
    assert missing(page, [f"`{name}`" for name in (*KINDS, *actions)]) == []


def test_drills_show_the_alerts_of_the_chart():
    groups = yaml.safe_load((ROOT / "chart/files/alerts.yaml").read_text(encoding="utf-8"))["groups"]
    rules = {rule["alert"]: rule for group in groups for rule in group["rules"] if "alert" in rule}
    shown = [found for drill in DRILLS for found in re.findall(r"Alert (\w+): (.*)", drill.sees)]
    assert shown
    for name, text in shown:
        parts = re.split("{{.*?}}", rules[name]["annotations"]["summary"])
        assert re.match(".+".join(map(re.escape, parts)), text), "correct the text in raftlab/drills/table.py"
    assert rules["RaftMemoryNearlyFull"]["expr"].endswith(f"> {MEMORY_SHARE_MAX}")
