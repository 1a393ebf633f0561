"""What the lab finds in the chart's values before it deletes the previous release."""

import os
from pathlib import Path

import pytest

from raft_zmq.errors import SettingsError
from raftlab.check_values import check_node_settings, check_objects, render
from raftlab.remote.kubernetes.release import Release
from tests.chart.conftest import CHART

RELEASE = Release("lab", "raft", "raft")
SLOW_HEARTBEAT = {"raft": {"heartbeat_interval_s": 0.15}}


@pytest.fixture
def check(helm, monkeypatch):
    monkeypatch.setenv("PATH", f"{Path(helm).parent}:{os.environ['PATH']}")

    def check(values):
        values = {"image": {"tag": ""}} | values
        check_node_settings(render(RELEASE, CHART, values), values)

    return check


@pytest.mark.parametrize(
    ("values", "problem"),
    [
        ({"replicaCount": 5}, "replicaCount"),
        ({"raft": {"log_levl": "info"}}, r"'log_levl' \(under `raft`\)"),
        (SLOW_HEARTBEAT, "expected at least 3 x heartbeat_interval_s"),
    ],
)
def test_values_that_cannot_work_are_rejected(check, values, problem):
    with pytest.raises(SettingsError, match=problem):
        check(values)


@pytest.mark.parametrize(
    "values",
    [
        {"raft": {"electionTimeoutSeconds": {"min": 1, "max": 2}, "preVote": True}},
        {"raft": {"state_machine": "/only/in/the/pod.py:Bank"}, "client": {"enabled": False}},
        {"raft": {"setting_of_a_later_version": 1}, "image": {"tag": "9.0.0"}},
        SLOW_HEARTBEAT | {"extraEnv": [{"name": "RAFT_ELECTION_TIMEOUT_S_MIN", "value": "0.45"}]},
    ],
    ids=["old names", "state machine", "other image", "environment"],
)
def test_unusual_values_are_accepted(check, values):
    check(values)


def test_only_an_invalid_object_counts_in_the_dry_run(tmp_path, monkeypatch):
    (tmp_path / "kubectl").write_text("#!/bin/sh\ncat >&2; exit 1\n")
    (tmp_path / "kubectl").chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    exists = 'Error from server (AlreadyExists): services "service-raft" already exists\n'
    invalid = 'Error from server (Invalid): StatefulSet.apps "raft" is invalid: requests: must be less than the limit'

    check_objects(RELEASE, exists)
    with pytest.raises(SettingsError, match=r"^Error from server \(Invalid\)"):
        check_objects(RELEASE, exists + invalid)
