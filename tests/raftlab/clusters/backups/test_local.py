"""A copy of local nodes' files, which must stop them first."""

import errno
import os

import pytest

from raft_zmq.local import cluster
from raftlab.clusters import programs
from raftlab.clusters.backups.__main__ import Saver


def test_failed_copy_says_that_it_stopped_the_nodes(tmp_path, monkeypatch, capsys):
    def fail(_):
        raise OSError(errno.ENOSPC, "No space left on device")

    nodes = tmp_path / "nodes"
    (nodes / "n1").mkdir(parents=True)
    monkeypatch.setattr(programs, "capture", lambda *_: ("", "no response"))
    monkeypatch.setattr(cluster, "down", lambda _: ["n1"])
    monkeypatch.setattr(os, "fsync", fail)

    with pytest.raises(OSError, match="No space"):
        Saver(tmp_path / "now", "restore", 1).local(nodes)

    assert f"raftctl local up --dir {nodes}" in capsys.readouterr().err
