"""A node that cannot store a snapshot asks the leader for it again (Figure 13)."""

from unittest.mock import Mock, call

import pytest

from raft_zmq.core import inputs
from raft_zmq.core.messages import InstallSnapshot
from raft_zmq.errors import PeerError, StorageError
from raft_zmq.node.installation import Installation
from raft_zmq.storage.errors import DiskFullError

NOW_S = 5.0
LAST_CHUNK = InstallSnapshot(term=1, last_index=7, last_term=1, membership=b"", offset=0, done=True)


def after_rejection(error):
    """The thread and the loop run their work at once."""
    storage = Mock()
    storage.receiver.hand_over().receive.side_effect = error
    host = Mock(now_s=lambda: NOW_S, start_thread=lambda _, work: work())
    mailbox = Mock(post=lambda work: work())
    installation = Installation(Mock(), storage, Mock(), mailbox, Mock(), Mock(), host)

    installation.receive(LAST_CHUNK)
    return installation


def test_corrupt_snapshot_changes_nothing_and_the_node_carries_on():
    installation = after_rejection(PeerError("the received file is corrupt"))

    assert not installation.running
    assert installation.raft.step.mock_calls == [call(NOW_S, inputs.SnapshotFailed(7))]
    installation.storage.snapshots.restore.assert_not_called()
    installation.disk.snapshot_found_no_space.assert_not_called()


@pytest.mark.parametrize(("error", "is_full"), [(DiskFullError("no space"), True), (StorageError("I/O error"), False)])
def test_disk_error_pauses_snapshots_but_only_a_full_disk_is_reported_to_the_leader(error, is_full):
    installation = after_rejection(error)

    installation.disk.snapshot_found_no_space.assert_called_once_with(NOW_S, received=is_full)
