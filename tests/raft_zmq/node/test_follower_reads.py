"""The leader reads a chunk of a snapshot ahead, and sends it when the core asks for the same chunk again."""

from types import SimpleNamespace

import pytest
from msgspec.structs import replace

from raft_zmq.core.messages import InstallSnapshot
from raft_zmq.core.raft import Raft
from raft_zmq.core.ready import Ready
from raft_zmq.node.follower_reads import FollowerReads

WANTED = InstallSnapshot(term=3, last_index=10, last_term=2, membership=b"", offset=0)


def sent_after_reading_for_n2(to, wanted):
    """Let the worker read WANTED for n2, and return what the leader sends at the core's next request."""
    sent = []
    storage = SimpleNamespace(
        wal=SimpleNamespace(segments=[]),
        snapshots=SimpleNamespace(newest=None),
        fill_chunk=lambda chunk, _: replace(chunk, data=b"data", total_bytes=4, done=True),
    )
    parts = SimpleNamespace(
        raft=Raft.__new__(Raft),  # only its type matters
        now_s=lambda: 0.0,
        step=lambda _: None,
        storage=storage,
        file_worker=SimpleNamespace(submit=lambda read, deliver: deliver(read())),
        network=SimpleNamespace(to_peers=sent.extend),
    )

    reads = FollowerReads(parts)
    reads.serve(Ready(snapshot_sends=[("n2", WANTED)]))
    reads.serve(Ready(snapshot_sends=[(to, wanted)]))
    return sent


def test_chunk_is_sent_with_the_newest_term_and_read_token():
    again = replace(WANTED, term=5, read_token=7)

    assert sent_after_reading_for_n2("n2", again) == [("n2", replace(again, data=b"data", total_bytes=4, done=True))]


@pytest.mark.parametrize("field", ["last_index", "last_term", "offset"])
def test_chunk_is_not_sent_for_another_snapshot_or_offset(field):
    other = replace(WANTED, **{field: getattr(WANTED, field) + 1})

    assert sent_after_reading_for_n2("n2", other) == []


def test_chunk_is_not_sent_to_another_follower():
    assert sent_after_reading_for_n2("n3", WANTED) == []
