"""What a bug report about a foreign server needs: the fewest faults, and a server without paths of this machine."""

import random
import shutil
import sys
from pathlib import Path

import msgspec
import pytest

from raft_zmq.errors import RaftLabError
from raftlab.experiments.minimize import PAUSE_S, Repetition, fewest_steps, without_pauses
from raftlab.experiments.plan import catalog
from raftlab.experiments.plan.catalog import random_experiment
from raftlab.experiments.plan.experiment_format import length_s, seconds
from raftlab.servers import server_copy
from raftlab.servers.bug_report import how_often, most_telling
from raftlab.verdict.findings import LostWrite, StaleRead
from raftlab.verdict.verdict import Violation

SERVER = """
node: {python} {home}/kv.py --key={home}/keys/tls.pem --rules {outside}/rules.json {{i}} {{peers}}
client: ./client.py --fast
"""


@pytest.fixture
def long_run():
    """Random faults for ten minutes."""
    return random_experiment(
        [catalog.read(catalog.find(name)) for name in ("leader-killed", "leader-isolated")], 600, 1, 3, overlap=False
    )


def test_long_run_is_reduced_with_few_short_runs(long_run):
    needed = {long_run.steps[-4], long_run.steps[-2]}
    tried = []

    def fails(steps):
        tried.append(steps)
        return needed <= set(steps)

    assert set(fewest_steps(long_run.steps, fails)) == needed
    assert len(tried) == len(set(tried)) <= 10
    assert max(map(len, tried)) == 4


def test_loss_is_repeated_rather_than_a_stale_read():
    loss = Violation(finding=LostWrite(None, ()), what="Lost.")
    stale_read = Violation(finding=StaleRead(None, ()), what="Stale.")
    assert most_telling([stale_read, stale_read, loss]) == loss


def test_each_failure_is_counted_for_itself(long_run):
    """One mistake often has several effects, and the worst one may be rare."""
    found = [{"write-without-quorum"}, {"lost-write", "write-without-quorum"}, set(), None]
    outcomes = [Repetition(Path(), item) for item in found]
    seen, *lines = how_often(msgspec.structs.replace(long_run, steps=()), outcomes).splitlines()
    assert seen == "Observed with 3 nodes on one machine, without a fault:"
    assert lines == [
        "- An acknowledged write is lost: in 1 of 3 runs",
        "- A write is acknowledged without a quorum: in 2 of 3 runs",
    ]
    assert how_often(long_run, outcomes[-2:]).endswith("It did not recur in 1 run.")


def test_removed_steps_leave_no_pause(long_run):
    steps = sorted(random.Random(1).sample(long_run.steps, 3), key=lambda step: seconds(step.at))
    found = without_pauses(steps)
    assert seconds(found[0].at) == 0
    assert length_s(found) <= sum(seconds(step.duration) for step in steps) + 2 * PAUSE_S + 0.1
    assert without_pauses(long_run.steps) == list(long_run.steps)


@pytest.fixture
def server(tmp_path):
    """A server with files in two folders."""
    home, outside = tmp_path / "home", tmp_path / "outside"
    for name, text in {
        "kv.py": "import log",
        "log.py": "",
        "client.py": "#!/usr/bin/env python3",
        ".env": "PASSWORD=1",
        "keys/tls.pem": "-----BEGIN PRIVATE KEY-----",
    }.items():
        (home / name).parent.mkdir(parents=True, exist_ok=True)
        (home / name).write_text(text)
    (home / "client.py").chmod(0o755)
    outside.mkdir()
    (outside / "rules.json").write_text("{}")
    (home / "server.yaml").write_text(SERVER.format(python=sys.executable, home=home, outside=outside))
    return home / "server.yaml"


def test_copied_server_has_the_files_of_its_commands(server, tmp_path, monkeypatch):
    monkeypatch.setattr(server_copy, "_start", lambda file: [])
    copied = server_copy.copy_server(server, tmp_path / "copy")
    assert copied.files == ["client.py", "kv.py", "rules.json", "server.yaml"]
    assert copied.version == "", "that of Python is not the version of the server"
    text = (tmp_path / "copy" / "server.yaml").read_text()
    assert str(tmp_path) not in text
    assert "python3 {folder}/kv.py" in text
    assert "--rules ./rules.json" in text


def test_server_that_needs_more_files_gets_all_but_secrets(server, tmp_path, monkeypatch):
    def start(file):
        if not (file.parent / "log.py").exists():
            raise RaftLabError("n1 ended: No module named log")
        return []

    monkeypatch.setattr(server_copy, "_start", start)
    copied = server_copy.copy_server(server, tmp_path / "copy")
    assert copied.files == ["client.py", "kv.py", "log.py", "rules.json", "server.yaml"]
    shutil.rmtree(tmp_path / "copy")
    monkeypatch.setattr(server_copy, "BYTES_MAX", 10)
    with pytest.raises(RaftLabError, match=r"Move server.yaml to a directory that contains only the server's files"):
        server_copy.copy_server(server, tmp_path / "copy")


def test_copied_server_has_its_version(tmp_path, monkeypatch):
    monkeypatch.setattr(server_copy, "_start", lambda file: [])
    (tmp_path / "kv").write_text("#!/bin/sh\necho kv 1.2\n")
    (tmp_path / "kv").chmod(0o755)
    (tmp_path / "server.yaml").write_text("node: ./kv {peers}\nclient: cat")
    assert server_copy.copy_server(tmp_path / "server.yaml", tmp_path / "copy").version == "kv 1.2"
