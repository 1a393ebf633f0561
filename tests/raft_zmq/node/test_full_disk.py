"""A node without disk space for its next record: its log must agree with its disk."""

import json
import threading
from pathlib import Path
from typing import Any

import pytest

from raft_zmq.core.membership import Member, Membership, encode
from raft_zmq.core.messages import Entry, EntryKind, HardState
from raft_zmq.node import Node
from raft_zmq.settings import load
from raft_zmq.storage.storage import Storage
from tests.raft_zmq.lone_node import lone_node
from tests.raft_zmq.storage.failing_disks import FullDisk
from tests.support.waiting import TIMEOUT_S, wait_until

TERM = 5
SEGMENT_BYTES = 4096  # the minimum: one page
ROOM_BYTES = 64  # less than any record needs


def fill(data_dir: Path) -> None:
    """Create the disk of a cluster with one node in TERM, and fill its log."""
    storage = Storage(data_dir, cluster_id="raft", node_id="n1", segment_bytes=SEGMENT_BYTES)
    voter = Member("n1", incarnation=storage.identity.incarnation)
    first = Entry(1, TERM, EntryKind.CONFIGURATION, encode(Membership(voters=(voter,))))
    storage.wal.write(HardState(TERM), [first])
    index = 1
    while storage.wal.free_bytes > ROOM_BYTES:
        index += 1
        storage.wal.write(entries=[Entry(index, TERM, EntryKind.COMMAND, bytes(storage.wal.free_bytes // 4))])
    storage.close()


def run_node(settings: dict[str, Any], until_stuck: bool) -> None:
    node = Node(load(settings, {}), disk=FullDisk(room_bytes=0))
    if not until_stuck:
        node.stop("it has started")
    thread = threading.Thread(target=node.run)
    thread.start()
    if until_stuck:
        wait_until(lambda: node.parts.disk.awaits_space)
        node.stop("it will not find room")
    thread.join(TIMEOUT_S)
    assert not thread.is_alive()


def test_log_lines_show_only_synced_terms(tmp_path: Path, capfd: pytest.CaptureFixture[str]) -> None:
    """Otherwise, the term would seem to decrease after a restart (§5.1)."""
    fill(tmp_path)
    settings = lone_node(tmp_path, segment_bytes=SEGMENT_BYTES)
    capfd.readouterr()
    run_node(settings, until_stuck=True)
    run_node(settings, until_stuck=False)
    lines = [json.loads(line) for line in capfd.readouterr().out.splitlines()]
    assert [line["event"] for line in lines].count("node_started") == 2
    assert [line["term"] for line in lines if line["level"] == "error"] == [TERM]
    assert {line["term"] for line in lines} == {TERM}
