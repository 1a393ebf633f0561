"""What the chart is given: the lab's own settings, over them the user's, and the client left to the scenario."""

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.ansible.conftest import ROOT, Play

pytestmark = pytest.mark.chart

Values = Callable[..., dict[str, Any]]

ARGUMENTS = [
    "run",
    "--config=/etc/raft-client/client.yaml",
    "--history=/history/history.jsonl",
    "--kill-leader=raftctl fault $LEADER kill --for 1",
]


@pytest.fixture
def values(play: Callable[..., Play], tmp_path: Path) -> Values:
    """The values for the chart that follow from some variables of the lab, given as `-e name=value`."""

    def values(**extra: str) -> dict[str, Any]:
        copy = {"content": "{{ raft_release_chart_values | to_json }}", "dest": f"{tmp_path}/values.json"}
        show = {
            "hosts": "lab",
            "gather_facts": False,
            "vars_files": [str(ROOT / "roles" / "raft_release" / "vars" / "main.yml")],
            "tasks": [{"name": "Write the values", "ansible.builtin.copy": copy}],
        }
        playbook = tmp_path / "values.yml"
        playbook.write_text(yaml.safe_dump([show]))
        done = play(str(playbook), lab_platform_registry_inside="registry:5000", images_tag="src-1", **extra)
        assert done.returncode == 0, done.output
        found: dict[str, Any] = json.loads((tmp_path / "values.json").read_text())
        return found

    return values


def test_text_values_override_the_labs_values_but_not_its_client(values: Values) -> None:
    given = {"replicas": 5, "image": {"pullPolicy": "Never"}, "client": {"enabled": True, "port": 8082}}
    assert values(lab_chart_values=json.dumps(given, separators=(",", ":"))) == {
        "replicas": 5,
        "image": {"registry": "registry:5000", "tag": "src-1", "pullPolicy": "Never"},
        "raft": {"fault_injection": True, "log_level": "debug"},
        "client": {"enabled": False, "name": "client", "args": ARGUMENTS, "port": 8082},
    }


@pytest.mark.nightly
def test_values_can_be_in_a_file(values: Values, tmp_path: Path) -> None:
    (tmp_path / "my values.yaml").write_text("replicas: 5\n")
    assert values(lab_chart_values=str(tmp_path / "my values.yaml"))["replicas"] == 5


@pytest.mark.nightly
def test_copy_of_the_charts_values_changes_nothing(values: Values) -> None:
    assert values(lab_chart_values="chart/values.yaml", lab_nodes="5") == values(lab_nodes="5")
