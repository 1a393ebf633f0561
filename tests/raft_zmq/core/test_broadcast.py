"""New entries go first to the followers that completed the last commit, and to the others in batches."""

import random
import statistics

import pytest

from raft_zmq.core import inputs
from raft_zmq.core.messages import AppendEntries, TimeoutNow
from tests.raft_zmq.core.raft_server import Server, change, leader, members

INTERVAL_S = 0.01


def take_entries(server):
    """The commands that each follower has been sent since the last look."""
    sent = {}
    for to, message in server.take_sent():
        if isinstance(message, AppendEntries) and message.entries:
            sent.setdefault(to, []).append([entry.data for entry in message.entries])
    return sent


def busy_leader(voters=("n1", "n2", "n3"), fastest=("n2",)):
    """A leader that has just broadcast an entry, which the fastest followers acknowledged before the others."""
    server = leader(voters, broadcast_interval_s=INTERVAL_S)
    server.wait(INTERVAL_S)
    server.propose(b"first")
    for follower in (*fastest, *voters[1:]):
        server.acknowledge(follower)
    server.take_sent()
    return server


@pytest.mark.parametrize(
    ("voters", "fastest"), [(("n1", "n2", "n3"), ("n3",)), (("n1", "n2", "n3", "n4", "n5"), ("n2", "n5"))]
)
def test_only_the_fastest_majority_gets_a_write_at_once(voters, fastest):
    server = busy_leader(voters, fastest)
    server.propose(b"a")
    assert take_entries(server) == {follower: [[b"a"]] for follower in fastest}


def test_end_of_a_burst_reaches_the_others_in_one_message_within_the_interval():
    server = busy_leader()
    for command in (b"a", b"b"):
        server.propose(command)
        server.acknowledge("n2")
    server.take_sent()
    server.wait(INTERVAL_S)
    assert take_entries(server) == {"n3": [[b"a", b"b"]]}


def test_idle_leader_sends_to_all_at_once():
    server = busy_leader()
    server.wait(INTERVAL_S)
    server.propose(b"a")
    assert take_entries(server) == {"n2": [[b"a"]], "n3": [[b"a"]]}


def test_follower_that_answers_a_broadcast_first_replaces_the_chosen_one():
    server = busy_leader()
    server.propose(b"a")
    server.wait(INTERVAL_S)
    server.acknowledge("n3")
    assert server.applied[-1].data == b"a"

    server.take_sent()
    server.propose(b"b")
    assert take_entries(server) == {"n3": [[b"b"]]}


def test_transfer_does_not_wait_for_a_broadcast():
    server = busy_leader()
    server.propose(b"a")
    server.take_sent()
    server.step(inputs.TransferLeadership(1, "n3"))
    assert take_entries(server) == {"n3": [[b"a"]]}

    server.acknowledge("n3", read_token=server.raft.state.read_token)
    assert server.sent_to("n3", TimeoutNow)


def test_membership_change_does_not_wait_for_a_broadcast():
    server = busy_leader()
    change(server, members("n1", "n3"))
    assert take_entries(server).keys() == {"n2", "n3"}


def test_catch_up_does_not_wait_for_a_broadcast():
    server = leader(broadcast_interval_s=INTERVAL_S, inflight_messages_max=1, append_bytes_max=1)
    server.wait(INTERVAL_S)
    held = server.raft.log.last_index
    server.propose(b"a", b"b")
    server.acknowledge("n2", held + 1)
    server.take_sent()
    server.acknowledge("n3", held + 1)
    assert take_entries(server) == {"n3": [[b"b"]]}


def test_one_up_to_date_follower_times_out_as_soon_as_the_first_of_two():
    uniform = random.Random(1).uniform

    def timeout_s(interval_s):
        return Server(uniform=uniform, broadcast_interval_s=interval_s).raft.state.election_timeout_s

    with_broadcasts = statistics.mean(timeout_s(INTERVAL_S) for _ in range(500))
    without = statistics.mean(min(timeout_s(0), timeout_s(0)) for _ in range(500))
    assert with_broadcasts == pytest.approx(without, abs=0.05)
