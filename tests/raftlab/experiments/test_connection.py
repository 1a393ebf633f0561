"""Calls to the process that runs a Control."""

import sys
from concurrent.futures import ThreadPoolExecutor

import pytest

from raft_zmq.errors import RaftLabError
from raftlab.clusters.connection import merge, open_calls
from raftlab.experiments.our_nodes.raft_nodes import connect

RETURNS_ALL_RESULTS_AT_ONCE = """
import os, time
calls = -1  # the first line is the configuration
while lines := os.read(0, 65536).count(b"\\n"):
    calls += lines
    os.write(1, b'""\\n' * calls)
    calls = 0
    time.sleep(0.2)
"""


def test_threads_share_a_connection():
    control = connect([sys.executable, "-c", RETURNS_ALL_RESULTS_AT_ONCE], "config")
    with ThreadPoolExecutor(3) as pool:
        assert list(pool.map(control.snapshot, ["n1", "n2", "n3"], timeout=30)) == ["", "", ""]
    control.close()


def test_nodes_of_another_version_are_reported():
    control = connect([sys.executable, "-c", """input(); input(); print('{"raft-0": {}}')"""], "config")
    with pytest.raises(RaftLabError, match="The nodes and raftlab have different versions"):
        control.statuses()
    control.close()


def test_last_line_comes_before_the_end(tmp_path):
    """After a minute without any line, kubectl 1.34 does not pass on the end of its input."""
    copy = tmp_path / "input"
    calls = open_calls(["sh", "-c", 'cat > "$1"', "sh", str(copy)], "config")
    calls.close()
    assert copy.read_text() == '"config"\n\n'


def test_calls_in_all_pods_have_one_result():
    assert merge([{"n1>n2": 3, "n2>n1": 1}, {"n1>n2": 4}]) == {"n1>n2": 7, "n2>n1": 1}
    assert merge([{"n1": 0}, {}, {"n2": 137}]) == {"n1": 0, "n2": 137}, "exit codes"
    assert merge([0.02, 0.3]) == 0.3
    assert merge(["", "the disk is full"]) == "the disk is full"
