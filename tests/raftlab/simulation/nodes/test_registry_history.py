"""The check of histories with locks and prefixes, on the shortest example of each rule."""

import pytest

from raft_zmq.errors import InvariantError
from raftlab.simulation.nodes.registry_history import RegistryCall, check_linearizable

A, B = (b"a", b"1"), (b"b", b"1")
PUTS = [RegistryCall("put", 0, *pair, token=7, return_s=1, output=True) for pair in (A, B)]


def read(at_s, *pairs):
    return RegistryCall("read", at_s, return_s=at_s + 0.5, output=frozenset(pairs))


def end(call_s, **response):
    return RegistryCall("end_lock", call_s, token=7, **response)


@pytest.mark.parametrize(
    ("history", "right", "wrong"),
    [
        ([end(5)], read(2, A, B), read(2)),
        ([end(2, return_s=3)], read(4), read(4, A, B)),
        ([end(2), RegistryCall("has_ended", 3, token=7, return_s=4, output=True)], read(5), read(5, A, B)),
        ([end(2)], read(3), read(3, A)),
        ([RegistryCall("delete_prefix", 2), read(3)], read(4), read(4, A, B)),
    ],
    ids=["vanishes early", "outlives a release", "outlives an expiry", "ends alone", "returns after a deletion"],
)
def test_a_key_must_end_exactly_with_its_lock_or_deletion(history, right, wrong):
    check_linearizable([*PUTS, *history, right])
    with pytest.raises(InvariantError, match="no order explains"):
        check_linearizable([*PUTS, *history, wrong])
