"""A student's class logs its refusals and deletions, as far as the node can observe them."""

import subprocess
import sys

import pytest

from examples.my_raft import MyRaft
from raft_zmq.core.inputs import Tick
from raft_zmq.events import LogTruncated, VoteRefused
from raftlab.learning import VoteReply
from raftlab.learning.runtime.bootstrap import factory
from raftlab.simulation.core.invariants import Seen
from tests.raft_zmq.core.raft_server import Server, append, ask_vote, log
from tests.raftlab.learning.rafts.designs import EAGER, SOLUTION

UP_TO_DATE = (3, 2)


class AlwaysSaysNo(MyRaft):
    def on_message(self, sender, message):
        self.node.send(sender, VoteReply(self.current_term, False))


class SaysNoLater(MyRaft):
    def on_message(self, sender, message):
        pass

    def on_timer(self):
        self.node.send("n2", VoteReply(self.current_term, False))


class DeletesWithoutSaving(MyRaft):
    def last_possible_match(self, request):
        self.node.save()
        self.truncate(request.prev_log_index)
        return 0


def follower(new_raft, **state):
    return Server(term=4, entries=log(1, 2, 2), new_core=factory(new_raft), **state)


def refusals(server):
    return [(event.pre_vote, event.reason) for event in server.events if isinstance(event, VoteRefused)]


def deletions(server):
    return [(event.term, event.terms, event.leader_term) for event in server.events if isinstance(event, LogTruncated)]


@pytest.mark.parametrize(
    ("new_raft", "message", "expected"),
    [
        (MyRaft, ask_vote(5, last=UP_TO_DATE), []),
        (MyRaft, ask_vote(3, last=UP_TO_DATE), [(False, "term")]),
        (MyRaft, ask_vote(4, last=UP_TO_DATE), [(False, "voted")]),
        (MyRaft, ask_vote(5), [(False, "log")]),
        (MyRaft, ask_vote(5, pre_vote=True), [(True, "log")]),
        pytest.param(AlwaysSaysNo, ask_vote(5, last=UP_TO_DATE), [(False, "")], id="no rule requires it"),
        pytest.param(AlwaysSaysNo, ask_vote(0), [], id="any reply grants a pre-vote"),
        pytest.param(SaysNoLater, ask_vote(0), [(True, "log")], id="silence refuses a pre-vote"),
        pytest.param(SaysNoLater, ask_vote(0, last=UP_TO_DATE), [], id="the reply may come later"),
    ],
)
def test_refusal_is_logged_once(new_raft, message, expected):
    server = follower(new_raft, voted_for="n3")
    server.receive("n2", message)
    server.receive("n2", message)

    assert refusals(server) == expected


@pytest.mark.parametrize(("terms", "expected"), [((4, 4), [(False, "")]), ((3, 4), [])])
def test_late_refusal_is_logged_if_its_request_is_certain(terms, expected):
    server = follower(SaysNoLater)
    for term in terms:
        server.receive("n2", ask_vote(term))
    server.raft.step(60.0, Tick())
    server.work()

    assert refusals(server) == expected


def test_deletion_names_both_terms():
    server = follower(MyRaft)
    server.receive("n2", append(4, prev=(1, 1), entries=log(1, 4)[1:]))

    assert deletions(server) == [(4, ((2, 2),), 4)]


@pytest.mark.parametrize(("saved_in_term", "terms"), [(4, ((3, 2),)), (5, ())])
def test_late_save_is_not_blamed_on_a_later_term(saved_in_term, terms):
    server = follower(DeletesWithoutSaving)
    server.receive("n2", append(4, prev=(3, 3)))
    server.receive("n2", append(saved_in_term, prev=(1, 1)))

    assert deletions(server) == [(saved_in_term, terms, 0)]


@pytest.mark.parametrize(
    ("index", "term", "lacks"), [(1, 1, False), (2, 1, True), (3, 2, False), (4, 2, True), (4, 5, False)]
)
def test_simulator_knows_the_log_of_a_leader(index, term, lacks):
    seen = Seen()
    seen.entries = {(2, 2): (1, 0, b""), (3, 2): (2, 0, b"")}
    seen.elected_with[5] = (3, 2)

    assert seen.leader_lacks(5, index, term) == lacks


@pytest.mark.nightly
def test_follower_may_delete_a_conflict_without_appending(tmp_path):
    source = SOLUTION.read_text(encoding="utf-8")
    (tmp_path / "eager.py").write_text(source.replace(*EAGER[0]), encoding="utf-8")
    command = [sys.executable, "-m", "raftlab", "experiment", "run", "figure-8", "--raft=eager.py", "--link=run"]

    subprocess.run(command, cwd=tmp_path, check=True)

    lines = [line for file in (tmp_path / "run").glob("n*.log") for line in file.read_text().splitlines()]
    assert any("log_truncated" in line and "leader_term" not in line for line in lines)
