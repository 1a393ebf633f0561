"""A signal for a node reaches all its processes, and no others."""

import sys
from pathlib import Path

import pytest

from raftlab.clusters import processes
from raftlab.clusters.connection import start_process
from tests.support.waiting import wait_until

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="reads the states of processes from /proc")

NODE = """
import os, signal, time
from pathlib import Path

def run(name, prepare=int, is_daemon=False):
    if os.fork() == 0:
        os.setsid()
        if is_daemon and os.fork():
            os._exit(0)
        file = Path.cwd() / name
        prepare()
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        file.write_text(str(os.getpid()))
        time.sleep(60)
        os._exit(0)

run("child")
run("daemon", lambda: os.chdir("/"), is_daemon=True)
Path("main").write_text(str(os.getpid()))
time.sleep(60)
"""


def states(pids):
    paths = (Path(f"/proc/{pid}/stat") for pid in pids)
    return {path.read_text().rpartition(")")[2].split()[0] if path.exists() else "gone" for path in paths}


@pytest.fixture
def nodes(tmp_path):
    """The calls for two nodes, and the processes of each."""
    control = start_process(processes, str(tmp_path))
    names = ("n1", "n10")
    control.start(
        [{"name": name, "command": [sys.executable, "-c", NODE], "folder": str(tmp_path / name)} for name in names]
    )

    def pids(name):
        return [int(text) for path in (tmp_path / name).iterdir() if (text := path.read_text())]

    wait_until(lambda: all(len(pids(name)) == 3 for name in names), "all processes")
    yield control, *map(pids, names)
    control.close()


def test_pause_stops_children_in_their_own_sessions_and_daemons(nodes):
    control, own, others = nodes
    control.signal(["n1"], "SIGSTOP")
    wait_until(lambda: states(own) == {"T"}, "the pause")
    assert "T" not in states(others)
    control.signal(["n1"], "SIGCONT")
    wait_until(lambda: states(own) == {"S"}, "the end of the pause")


@pytest.mark.parametrize("clean", [False, True])
def test_no_process_survives_the_end_of_its_node(nodes, clean):
    control, own, others = nodes
    control.end(["n1"], clean=clean, delete_data=False)
    assert states(own) == {"gone"}
    assert states(others) <= {"R", "S", "D"}
