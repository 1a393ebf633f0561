"""MIT solutions and Maelstrom nodes run as servers, from `raftlab server new` on."""

import shutil
from pathlib import Path

import pytest

from raft_zmq.errors import RaftLabError, SettingsError
from tests.raftlab.learning.rafts import mit
from tests.raftlab.servers.commands import NODE, run

pytestmark = pytest.mark.processes


@pytest.fixture(autouse=True)
def in_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.mark.go
@pytest.mark.nightly
def test_mit_solution_keeps_its_data_and_is_rebuilt_after_an_edit():
    repository = mit.write(Path("my labs"), mit.before_2025())
    run("server", "new", "--like", "mit", repository, "lab/server.yaml")
    assert "survived killing and restarting all nodes" in run("server", "check", "lab/server.yaml")
    mit.write(repository, mit.edited(mit.before_2025(), "\trf.restore()\n", "\trf.load()\n"))
    with pytest.raises(SettingsError, match=r"raft.go:\d+: rf.load undefined"):
        run("server", "check", "lab/server.yaml")


def test_maelstrom_node_responds_through_any_bridge():
    run("server", "new", "--like", "maelstrom", shutil.copy(NODE, "my node.py"))
    file = Path("server.yaml")
    file.write_text(file.read_text(encoding="utf-8").replace("lacks: [", "lacks: [failover, "), encoding="utf-8")
    assert "n1, n2 and n3 returned all values" in run("server", "check")


@pytest.mark.nightly
def test_maelstrom_node_that_logs_to_stdout_is_told_so():
    Path("node.py").write_text("import time\nprint('starting', flush=True)\ntime.sleep(30)", encoding="utf-8")
    run("server", "new", "--like", "maelstrom", "node.py")
    with pytest.raises(RaftLabError, match="Log to stderr instead: b'starting"):
        run("server", "check")


@pytest.mark.nightly
def test_error_of_a_maelstrom_node_is_its_last_line():
    Path("node.py").write_text("raise SystemExit('no module named raft')", encoding="utf-8")
    run("server", "new", "--like", "maelstrom", "node.py")
    with pytest.raises(RaftLabError, match=r"It printed:\s+no module named raft\s*$"):
        run("server", "check")
