"""An MIT solution is unsafe only if its mistake can do harm among copies of itself."""

import pytest

from raftlab.learning.lessons.grade import LESSONS, run_all
from raftlab.learning.lessons.mit.examine import Examiner
from raftlab.learning.lessons.mit.wording import NEVER_SENT
from raftlab.learning.mit.build import build
from raftlab.learning.mit.solution import require_solution
from tests.raftlab.learning.rafts import mit
from tests.support.sampling import nightly

pytestmark = pytest.mark.go

ACCEPTED = "reply.Success, reply.Next = true, verified+1"
SEND = "go rf.sendEntries(peer, AppendEntriesArgs{rf.currentTerm, rf.me, previous,"
COMPACT = "log := []Entry{{Term: term}}"
INSTALL = "rf.compact(args.LastIncludedIndex"
FREES_VOTE = "if rf.role == %s && args.Term == rf.currentTerm { rf.votedFor = nobody }"
YIELDS = "if %s && args.Term == rf.currentTerm { rf.role, rf.votedFor = %s, nobody }"
OWN_VOTE = "rf.votedFor == rf.me && rf.role != leader"
COUNTS = "if reply.VoteGranted && rf.role == candidate"
REJECTED = "if !reply.VoteGranted && %s && rf.currentTerm == args.Term { rf.role, rf.votedFor = %s, nobody }"
BEFORE_SNAPSHOT = "if isCurrent && args.PrevLogIndex < rf.base { reply.Success, reply.Next = true, %s + 1 }"
TRUNCATE = "rf.log = rf.log[:verified+1-rf.base]"

# By name: a line of the solution, and the statement to add before it
FOLLOWERS = {
    "commits its tail": (ACCEPTED, "rf.commit(min(args.LeaderCommit, rf.lastIndex()))"),
    "commits all on a heartbeat": (
        ACCEPTED,
        "if len(args.Entries) == 0 && args.LeaderCommit > 0 { rf.commit(rf.lastIndex()) }",
    ),
    "commits before it checks": ("if !isCurrent ||", "rf.commit(min(args.LeaderCommit, rf.lastIndex()))"),
    "truncates": (ACCEPTED, TRUNCATE),
    "truncates on a heartbeat": (ACCEPTED, f"if len(args.Entries) == 0 {{ {TRUNCATE} }}"),
    "truncates earlier terms": (ACCEPTED, f"if rf.termAt(rf.lastIndex()) < args.Term {{ {TRUNCATE} }}"),
    "accepts any heartbeat": (
        "if !isCurrent ||",
        "if isCurrent && len(args.Entries) == 0 { defer func() { reply.Success, reply.Next = true, "
        "args.PrevLogIndex+1 }() }",
    ),
    "keeps a conflict": (COMPACT, "if index < rf.lastIndex() { rf.log[index-rf.base].Term = term }"),
    "moves its entries": (
        "rf.log, rf.base, rf.snapshot = log",
        "if index > rf.lastIndex() { log = append(log, rf.log[1:]...) }",
    ),
    "discards a match": (INSTALL, "if rf.termAt(rf.lastIndex()) == args.LastIncludedTerm { rf.log = rf.log[:1] }"),
    "forgets the term": (INSTALL, "defer func() { rf.log[0].Term = 0 }()"),
    "forgets a new term": (INSTALL, "if args.LastIncludedIndex > rf.lastIndex() { args.LastIncludedTerm = 0 }"),
    "raises a new term": (INSTALL, "if args.LastIncludedIndex > rf.lastIndex() { args.LastIncludedTerm = args.Term }"),
    "skips terms": ("rf.currentTerm, rf.votedFor, rf.role = rf.currentTerm+1", "rf.currentTerm++"),
    "entries free its vote": (
        "isCurrent := ",
        "if len(args.Entries) > 0 && args.Term == rf.currentTerm { rf.votedFor = nobody }",
    ),
    "candidate frees its vote": ("isCurrent := ", FREES_VOTE % "candidate"),
    "follower frees its vote": ("isCurrent := ", FREES_VOTE % "follower"),
    "candidate yields": ("isFree := ", YIELDS % ("rf.role == candidate", "follower")),
    "candidate yields but runs on": ("isFree := ", YIELDS % (OWN_VOTE, "rf.role")),
    "former leader yields": ("isFree := ", YIELDS % (OWN_VOTE, "follower")),
    "rejection frees the vote": (COUNTS, REJECTED % ("rf.role == candidate", "rf.role")),
    "each rejection frees the vote": (COUNTS, REJECTED % ("rf.role != leader", "follower")),
    "records only a new term's vote": (
        "rf.observeTerm(args.Term)\n\treply.Term",
        "if args.Term == rf.currentTerm { defer func(vote int) { rf.votedFor = vote }(rf.votedFor) }",
    ),
    "records a refused vote": ("isFree := ", "if rf.votedFor == nobody { rf.votedFor = args.CandidateId }"),
    "acknowledges its snapshot": ("if !isCurrent ||", BEFORE_SNAPSHOT % "rf.base"),
    "acknowledges the request": ("if !isCurrent ||", BEFORE_SNAPSHOT % "args.PrevLogIndex + len(args.Entries)"),
}
LEADERS = {
    "sends the rest": (SEND, ""),
    "sends one entry": (SEND, "entries = entries[:min(1, len(entries))]"),
    "sends 1024 entries": (SEND, "entries = entries[:min(1024, len(entries))]"),
    "adds empty heartbeats": (
        SEND,
        "empty := AppendEntriesArgs{rf.currentTerm, rf.me, previous, rf.termAt(previous), rf.commitIndex, nil}; "
        "go rf.sendEntries(peer, empty)",
    ),
    "adds heartbeats to snapshots": (
        "go rf.sendSnapshot(",
        "go rf.sendEntries(peer, AppendEntriesArgs{rf.currentTerm, rf.me, rf.base, rf.log[0].Term, "
        "rf.commitIndex, nil})",
    ),
    "commits with half": ("if stored > rf.commitIndex", "stored = sorted[len(sorted)/2]"),
    "counts old replies": ("if rf.currentTerm != args.Term {", "if rf.role == leader { args.Term = rf.currentTerm }"),
    "starts at matchIndex": ("if previous < rf.base {", "previous = rf.matchIndex[peer]"),
}


@pytest.fixture(scope="module")
def program(tmp_path_factory):
    edits = (mit.Bug(name, *mit.adding(*edit), "", "") for name, edit in (FOLLOWERS | LEADERS).items())
    folder = mit.write(tmp_path_factory.mktemp("mit") / "raft1", mit.with_bugs(*edits))
    build(require_solution(folder), "lessons", folder.with_name("lessons"))
    return folder.with_name("lessons")


@pytest.fixture
def examine(program, monkeypatch):
    def run(scenario, design):
        monkeypatch.setenv(mit.BUG_VARIABLE, design)
        (result,) = run_all(Examiner(program).examine, LESSONS, only=scenario)
        return result

    return run


@pytest.mark.parametrize(
    ("scenario", "design", "is_unsafe"),
    [
        ("FollowerCommits", "commits its tail+sends the rest", False),
        ("FollowerCommits", "commits its tail+sends one entry", True),
        nightly("FollowerCommits", "commits its tail+sends 1024 entries", True),
        nightly("FollowerCommits", "commits its tail+adds empty heartbeats", True),
        nightly("FollowerCommits", "commits its tail+adds heartbeats to snapshots", True),
        nightly("FollowerCommits", "commits all on a heartbeat+sends the rest", True),
        nightly("FollowerCommits", "commits before it checks+sends the rest", True),
        nightly("LateRequest", "truncates earlier terms+sends the rest", False),
        nightly("LateRequest", "truncates earlier terms+sends one entry", True),
        nightly("LateRequest", "truncates+sends the rest", True),
        nightly("LateRequest", "truncates on a heartbeat+sends the rest", True),
        nightly("ConsistencyCheck", "accepts any heartbeat+starts at matchIndex", False),
        nightly("ConsistencyCheck", "accepts any heartbeat+sends the rest", True),
    ],
)
def test_point_is_lost_but_safety_depends_on_the_leader(examine, scenario, design, is_unsafe):
    result = examine(scenario, design)
    assert result.failure.unsafe == is_unsafe
    assert (NEVER_SENT in result.failure.problem) != is_unsafe


@pytest.mark.parametrize(
    ("design", "is_unsafe"),
    [
        ("keeps a conflict", False),
        ("keeps a conflict+discards a match", True),
        nightly("moves its entries", True),
        nightly("forgets a new term", False),
        nightly("forgets the term", True),
        nightly("raises a new term", True),
    ],
)
def test_follower_may_safely_understate_only_a_snapshot_that_it_lacked(examine, design, is_unsafe):
    result = examine("Install", design)
    assert "n1's log ends with" in result.failure.problem
    assert result.failure.unsafe == is_unsafe


@pytest.mark.parametrize(
    ("design", "problem", "is_unsafe"),
    [
        ("candidate yields", "vote_granted=True", False),
        nightly("candidate frees its vote", "vote_granted=True", False),
        ("follower frees its vote", "vote_granted=True", True),
        ("candidate yields but runs on", "counts its own vote", True),
        ("rejection frees the vote", "votes for both", True),
        nightly("each rejection frees the vote", "votes for both", True),
        nightly("former leader yields", "votes again after a restart", True),
    ],
)
def test_second_vote_is_unsafe_only_if_the_winner_may_have_the_first(examine, design, problem, is_unsafe):
    result = examine("OneVote", design)
    assert problem in result.failure.problem
    assert result.failure.unsafe == is_unsafe


@pytest.mark.nightly
def test_second_vote_in_a_term_learned_from_a_reply(examine):
    failure = examine("OneVote", "records only a new term's vote").failure
    assert "votes for both n2 and n3" in failure.problem
    assert failure.unsafe


@pytest.mark.nightly
def test_refusal_after_a_rejected_request_is_not_blamed_on_the_logs(examine):
    failure = examine("UpToDateLog", "records a refused vote").failure
    assert "only when you grant" in failure.hint
    assert any(event.startswith("n3 sends RequestVote") for event in failure.events)


@pytest.mark.nightly
def test_half_of_the_servers_intersect_every_majority(examine):
    result = examine("MajorityCommits", "commits with half")
    assert "2 of 4" in result.failure.problem
    assert not result.failure.unsafe


def test_harmless_failure_hides_no_unsafe_extra_case(examine):
    assert examine("MajorityCommits", "commits with half+counts old replies").failure.unsafe


def test_skipped_entries_are_unsafe_only_if_the_leader_counts_them(examine):
    result = examine("RequestBeforeTheLog", "acknowledges its snapshot")
    assert (result.failure, result.not_applicable, result.incomplete) == (None, "", "")

    result = examine("RequestBeforeTheLog", "acknowledges the request")
    assert "acknowledges entry 3 without storing it" in result.failure.problem
    assert result.failure.unsafe


def test_heartbeats_around_a_snapshot_omit_no_entries(examine):
    result = examine("Install", "truncates earlier terms")
    assert (result.failure, result.not_applicable) == (None, "")


@pytest.mark.parametrize("scenario", ["MajorityCommits", nightly("NewerTerm"), nightly("UseStoredState")])
def test_solution_that_skips_terms_is_not_accused(examine, scenario):
    result = examine(scenario, "skips terms")
    assert (result.failure, result.not_applicable) == (None, "")


@pytest.mark.nightly
def test_vote_that_entries_erase_is_unsafe(examine):
    assert examine("OneVote", "entries free its vote").failure.unsafe
