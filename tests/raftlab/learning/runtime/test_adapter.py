"""A student's class runs in the simulator, alone with its kind and among built-in nodes."""

import pytest

from examples.my_raft import MyRaft
from raft_zmq.core.membership import Member
from raft_zmq.core.raft import Raft
from raft_zmq.events import BecameLeader, SteppedDown, VoteGranted
from raftlab.learning import AppendEntries, AppendReply, Entry, RequestVote, VoteReply
from raftlab.learning.lessons.explain import scenario_of
from raftlab.learning.lessons.lab import Lab
from raftlab.learning.lessons.scenarios.election import newer_term
from raftlab.learning.runtime import translate
from raftlab.learning.runtime.bootstrap import factory
from raftlab.learning.runtime.kinds import as_program
from raftlab.learning.runtime.observer import StateObserver
from raftlab.simulation.core.world import World

student_raft = factory(MyRaft)
SCENARIO = scenario_of(newer_term)


def only(*names):
    """Run the student's class on these servers, and the built-in Raft on the others."""
    return lambda config, *rest: (student_raft if config.node_id in names else Raft)(config, *rest)


def test_vote_for_the_same_candidate_is_reported_again():
    server = Lab(as_program(MyRaft), 1, SCENARIO).server(term=1, voted_for="n2")
    observer = StateObserver("n1", server.raft)
    server.receive("n2", RequestVote(2, 0, 0))
    assert VoteGranted(term=2, candidate_id="n2") in list(observer.changes())


def test_leader_counts_its_own_vote_after_another_one():
    raft = Lab(as_program(MyRaft), 1, SCENARIO).server(term=1).raft
    observer = StateObserver("n1", raft)
    raft.current_term, raft.role, raft.voted_for = 2, "candidate", "n1"
    list(observer.changes())
    raft.voted_for = "n2"
    observer.vote_received("n3", 2)
    raft.role = "leader"
    assert next(event.votes for event in observer.changes() if isinstance(event, BecameLeader)) == ("n1", "n3")


@pytest.mark.parametrize(
    ("term", "cause", "reason"),
    [(3, None, "higher_term"), (2, AppendEntries(2, 0, 0, (), 0), "another_leader"), (2, None, "no_quorum")],
)
def test_reason_of_a_leader_that_steps_down(term, cause, reason):
    raft = Lab(as_program(MyRaft), 1, SCENARIO).server(term=2).raft
    raft.role = "leader"
    observer = StateObserver("n1", raft)
    raft.current_term, raft.role = term, "follower"
    assert next(event.reason for event in observer.changes(cause) if isinstance(event, SteppedDown)) == reason


def test_leader_is_reported_with_the_log_that_won_the_election():
    server = Lab(as_program(MyRaft), 1, SCENARIO).server(term=1)
    observer = StateObserver("n1", server.raft)
    server.raft.on_timer()
    list(observer.changes())

    server.receive("n2", VoteReply(2, True))
    (elected,) = (event for event in observer.changes() if isinstance(event, BecameLeader))
    assert server.raft.log[-1].term == 2  # its no-op
    assert (elected.last_log_index, elected.last_log_term) == (0, 0)


def test_leader_that_is_overwritten_steps_down_with_its_own_log():
    raft = Lab(as_program(MyRaft), 1, SCENARIO).server(term=2).raft
    raft.role = "leader"
    raft.log += [Entry(1, 1), Entry(2, 1)]
    observer = StateObserver("n1", raft)

    raft.on_message("n2", AppendEntries(3, 0, 0, (Entry(1, 3),), 0))
    assert next(event.last_log_index for event in observer.changes() if isinstance(event, SteppedDown)) == 2


@pytest.mark.parametrize("names", [("n1", "n2", "n3"), ("n1",), ("n1", "n2")])
def test_cluster_agrees_after_each_crash(names):
    world = World.cluster(3, make_raft=only(*names), snapshot_entries=5, trailing_entries=0)
    for _ in range(4):
        leader = world.run(until=world.leader)
        world.crash(leader.node_id)
        world.run(until=world.leader)
        for command in (b"a", b"b", b"c"):
            world.propose(command)
            world.run_for(0.2)
        world.restart(leader.node_id)
        world.run(until=world.agreed)
    assert world.checker.seen.commit_index >= 12
    assert world.counts["snapshot_taken"] >= 3


@pytest.mark.parametrize("seed", range(5))
@pytest.mark.parametrize("names", [("n1", "n2", "n3"), ("n1",), ("n2", "n3")])
def test_cluster_is_created_during_the_run(names, seed):
    world = World.cluster(3, seed=seed, make_raft=only(*names), established=False)
    world.run(until=lambda: world.agreed() and world.checker.seen.commit_index > 1)
    world.propose(b"a")
    world.run(until=world.agreed)


def test_server_that_lost_its_disk_returns_as_a_new_member():
    world = World.cluster(3, make_raft=student_raft)
    world.run(until=world.agreed)
    lost = next(name for name in world.servers if name != world.leader().node_id)
    world.crash(lost)
    world.wipe(lost)
    world.restart(lost)
    before = world.counts["core_step"]
    world.run_for(2.0)
    assert world.counts["core_step"] - before < 500  # the leader does not retry without end

    members = world.leader().core.status().membership.voters
    world.change([member for member in members if member.node_id != lost], ())
    world.run_for(0.5)
    assert len(world.leader().core.status().membership.voters) == 2
    world.change([Member(member.node_id) for member in members], ())
    world.run(until=world.agreed)
    assert len(world.leader().core.status().membership.voters) == 3


@pytest.mark.parametrize(
    ("hint", "compacted", "received"),
    [
        pytest.param(9, 0, 3, id="a conflict makes the leader go back"),
        pytest.param(9, 7, 7, id="a snapshot lets it go forward, but only to committed entries"),
        pytest.param(0, 7, 0, id="no hint"),
    ],
)
def test_leader_receives_the_hint_for_a_rejected_entry_4(hint, compacted, received):
    request = translate.outgoing(AppendEntries(1, 4, 1, (), 0), None, transfer=False)

    reply = translate.outgoing(AppendReply(1, False, hint), request, transfer=False, compacted=compacted)

    assert translate.incoming(reply) == AppendReply(1, False, received)


def test_leader_that_starts_too_far_back_is_pointed_to_the_snapshot():
    hints = []

    class Rejecting(MyRaft):
        def matches(self, index, term):
            return self.term_at(index) == term

        def last_possible_match(self, request):
            return max(self.log[0].index, super().last_possible_match(request))

        def on_append_reply(self, peer, reply):
            if not reply.success:
                hints.append(reply.match_index)
            super().on_append_reply(peer, reply)

    world = World.cluster(3, make_raft=factory(Rejecting), snapshot_entries=5, trailing_entries=0)
    leader = world.run(until=world.leader)
    world.propose(*[b"a"] * 6)
    world.run_for(1.0)
    follower = next(server for server in world.servers.values() if server is not leader)
    hints.clear()

    leader.core.send(follower.node_id, AppendEntries(leader.core.raft.current_term, 0, 0, (), 0))
    world.run_for(0.2)

    assert hints == [follower.core.raft.log[0].index] != [0]
