"""The lessons fill a solution's RPC structs as the solution itself does, or leave the scenario out."""

import pytest

from raftlab.learning import AppendEntries, Entry, RequestVote
from raftlab.learning.lessons.mit.dialect import COMMAND, Dialect, Exchange, readdressed
from raftlab.learning.lessons.mit.simulation import Called
from raftlab.learning.runtime.failure import NotApplicableError

REQUEST = AppendEntries(3, 0, 0, (Entry(1, 2, b"x"),), 1)
OWN_COMMAND = "entry 1 of term 2;"


def call(method, args):
    return Called(instance=1, at_s=0.0, number=0, to=2, method=method, args=args, lines=[])


def observed(first=1, commit=None, entries=None, reply=None, idle=None, **extra):
    """The dialect of a run in which server 1 leads, and whose RPCs give the first entry this index."""
    empty = first - 1
    vote = {"Term": 1, "CandidateID": 1, "LastLogIndex": empty, "LastLogTerm": empty}
    entries = entries or [{"Term": 1, "Cmd": COMMAND, "Index": first}]
    append = {"Term": 1, "From": 1, "To": 2, "PrevLogIdx": empty, "PrevLogTerm": empty, "Commit": empty, **extra}
    committed = {"Entries": idle, "Commit": empty + len(entries) if commit is None else commit}
    reply = reply or {"Term": 1, "Success": True}
    exchanges = [
        Exchange(1, call("Vote", vote), {"Term": 1, "VoteGranted": True}),
        Exchange(1, call("Append", append | {"Entries": entries}), reply),
        Exchange(1, call("Append", append | committed), reply),
    ]
    return Dialect(exchanges, leader=1)


@pytest.mark.parametrize("first", [0, 1])
def test_request_has_the_names_and_the_numbering_of_the_solution(first):
    dialect = observed(first)
    method, args = dialect.encode(REQUEST, sender=2, receiver=0)
    start = {"PrevLogIdx": first - 1, "PrevLogTerm": first - 1}
    entries = [{"Term": 2, "Cmd": OWN_COMMAND, "Index": first}]
    assert (method, args) == ("Append", {"Term": 3, "From": 2, "To": 0, "Commit": first, "Entries": entries, **start})
    assert dialect.decode(call(method, args)) == REQUEST
    assert dialect.decode(call(*dialect.encode(RequestVote(4, 7, 2), 2, 0))) == RequestVote(4, 7, 2)


def test_heartbeat_carries_the_placeholder_that_the_solution_sends():
    placeholder = [{"Term": -1, "Cmd": None, "Index": 0}]
    dialect = observed(idle=placeholder)
    heartbeat = AppendEntries(3, 1, 2, (), 0)

    method, args = dialect.encode(heartbeat, sender=2, receiver=0)

    assert args["Entries"] == placeholder
    assert dialect.decode(call(method, args)) == heartbeat


def test_placeholder_that_json_would_change_is_not_sent():
    with pytest.raises(NotApplicableError, match="number as its command"):
        observed(idle=[{"Term": -1, "Cmd": -1, "Index": 0}])


def test_entries_are_modeled_on_the_command_and_not_on_the_no_op():
    no_op = {"Term": 1, "Cmd": None, "LogIndex": 1, "CommandIndex": 0, "Kind": 0}
    dialect = observed(entries=[no_op, {"Term": 1, "Cmd": COMMAND, "LogIndex": 2, "CommandIndex": 1, "Kind": 1}])
    assert dialect.has_no_op
    (entry,) = dialect.encode(REQUEST, 2, 0)[1]["Entries"]
    assert entry == {"Term": 2, "Cmd": OWN_COMMAND, "LogIndex": 1, "CommandIndex": 1, "Kind": 1}


def test_status_code_is_a_success_if_it_equals_the_observed_one():
    dialect = observed(reply={"Term": 1, "Err": 3})
    assert [dialect.outcome("Append", {"Term": 2, "Err": code}) for code in (3, 0)] == [(2, True), (2, False)]


@pytest.mark.parametrize(
    ("solution", "reason"),
    [
        ({"Sequence": 7}, "how to fill in the Sequence field of Append"),
        ({"IsHeartbeat": True}, "how to fill in the IsHeartbeat field of Append"),
        ({"From": 2}, "how to fill in the From field of Append"),
        ({"entries": {"Log": [{"Term": 1, "Cmd": COMMAND}]}}, "no slice of log entries in the arguments of Append"),
        ({"commit": 2}, "how the RPCs number log entries"),
        ({"first": 2}, "how the RPCs number log entries"),
    ],
)
def test_doubt_makes_the_scenario_not_applicable(solution, reason):
    with pytest.raises(NotApplicableError, match=reason):
        observed(**solution).encode(REQUEST, 2, 0)


def test_label_for_debugging_is_no_doubt():
    assert observed(TraceID="a1").encode(REQUEST, 2, 0)[1]["TraceID"] == "a1"


def test_snapshot_is_readdressed():
    args = {"Term": 4, "LeaderId": 0, "To": 1, "LastIncludedIndex": 5}
    assert readdressed(args, 1, 0) == args | {"LeaderId": 1, "To": 0}
