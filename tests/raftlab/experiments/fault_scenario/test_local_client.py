"""The lab does not wait for a local node that has crashed."""

import sys
from types import SimpleNamespace

import pytest

from raftlab.experiments.fault_scenario import local_client

EVENT = '{"ts":"2031-05-04T12:00:00.000000Z","node":"n1","term":1,"event":"became_follower","leader_id":""}\n'


@pytest.fixture
def stopped_node(tmp_path, monkeypatch):
    cluster = SimpleNamespace(nodes=[SimpleNamespace(node_id="n1")])
    monkeypatch.setattr(local_client.folder, "load", lambda _: cluster)
    return tmp_path / "n1.log"


def test_crash_ends_the_wait(stopped_node, tmp_path, capsys):
    stopped_node.write_text(f"{EVENT}Traceback (most recent call last):\nIndexError: 3\n")

    assert local_client.run_client(tmp_path, [sys.executable, "-c", "import time; time.sleep(600)"]) == 1
    assert capsys.readouterr().err == "n1 crashed: IndexError: 3\nTraceback (most recent call last):\nIndexError: 3\n"


def test_node_that_the_client_killed_does_not(stopped_node, tmp_path):
    stopped_node.write_text(EVENT)

    assert local_client.run_client(tmp_path, [sys.executable, "-c", "print('done'); exit(3)"]) == 3
    assert (tmp_path / "client.log").read_text() == "done\n"
