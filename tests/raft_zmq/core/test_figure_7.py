"""Figure 7: the leader makes each of these logs equal to its own (§5.3)."""

import pytest

from raft_zmq.core.messages import AppendEntries
from tests.raft_zmq.core.raft_group import Group
from tests.raft_zmq.core.raft_server import log

LEADER = (1, 1, 1, 4, 4, 5, 5, 6, 6, 6)
FOLLOWERS = {
    "a: lacks an entry": (1, 1, 1, 4, 4, 5, 5, 6, 6),
    "b: lacks many": (1, 1, 1, 4),
    "c: has one more": (1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6),
    "d: has two more, of a newer term": (1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7),
    "e: lacks some and has others": (1, 1, 1, 4, 4, 4, 4),
    "f: was alone in two old terms": (1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3),
}


@pytest.mark.parametrize("terms", FOLLOWERS.values(), ids=FOLLOWERS.keys())
def test_leader_makes_the_followers_log_match(terms):
    """leader syncs a follower's log (§5.3, Figure 7)"""
    group = Group("n1", "n2", "n3", logs={"n1": log(*LEADER), "n2": log(*terms), "n3": log(*LEADER)}, term=7)
    group.elect("n1")
    assert group["n1"].log_terms() == [*LEADER, 8]
    assert group["n2"].log_terms() == [*LEADER, 8]
    assert group["n2"].applied == group["n1"].applied
    to_follower = [message for _, to, message in group.delivered if to == "n2" and isinstance(message, AppendEntries)]
    carrying = [message for message in to_follower if message.entries]
    assert len(carrying) <= 1 + len(set(terms)), "it skips a whole term at once (§5.3)"
