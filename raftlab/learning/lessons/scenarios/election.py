"""Lesson 1: leader election (§5.1, §5.2). Follower behavior is tested first."""

import contextlib
from functools import partial

from msgspec.structs import replace

from raftlab.base.texts import Text
from raftlab.learning import AppendEntries, AppendReply, Message, RequestVote, VoteReply
from raftlab.learning.lessons import advice
from raftlab.learning.lessons import cluster as clusters
from raftlab.learning.lessons.checks.elections import rules_out_rivals
from raftlab.learning.lessons.figure_2 import LOG, NEWER, OLDER, TERM, Case, cases, check_all, may_ignore
from raftlab.learning.lessons.lab import Lab
from raftlab.learning.lessons.scenarios import second_votes
from raftlab.learning.lessons.scenarios.second_votes import KEEPS_VOTE, rival_request
from raftlab.learning.lessons.solo import ELECTION_S, ME, REACTION_S, Solo, append
from raftlab.learning.runtime.failure import (
    ExcusedError,
    NotApplicableError,
    RuleBrokenError,
    expect,
    expect_progress,
    only_safety,
)
from raftlab.learning.runtime.program import ProgramError

ISOLATED_S = 3.0  # several election timeouts

# Rules that are more specific than their scenario's, with their hints
RESETS_TIMER = (
    "Rules for Servers, Followers (§5.2): reset the election timer on hearing from the leader or granting a vote.",
    "Restart the timer whenever you grant a vote, and on every AppendEntries from the current leader, even one that "
    "you reject.",
)

# -- a follower --------------------------------------------------------------------------------------------------------


def newer_term(lab: Lab) -> None:
    """Rules for Servers, All Servers (§5.1): on a higher term, update current_term and become a follower.

    Hint: At the start of on_message, compare message.term with current_term. A new term also resets voted_for.
    """
    accepts_equal_log = lab.server(term=3).grants_vote("n2", RequestVote(5, 0, 0))
    server = lab.server(term=3, voted_for="n1")
    term = max(3, server.raft.current_term) + 2  # an MIT solution gets its vote from an election, in a term of its own
    server.receive("n2", RequestVote(term, 0, 0))
    server.is_now(Text(t"the message has term {term}"), current_term=term, role="follower")
    with advice.hinting("" if accepts_equal_log else advice.EQUAL_LOGS):
        server.replies(Text(t"n1 has not voted in term {term} yet"), vote_granted=True)

    check_all(lab, (case for case in cases(Message, NEWER) if case.role == "follower"), _follows)

    server = lab.server()
    server.receive("n2", append(NEWER, (0, 0)))
    if server.grants_vote("n2", RequestVote(NEWER, 0, 0)):  # it need not vote once it knows the leader
        heartbeats = (case for case in cases(AppendEntries, NEWER) if not case.message.prev_log_index)
        selected = [*heartbeats, *cases(VoteReply | AppendReply, NEWER)]
        check_all(lab, (case for case in selected if case.vote == ME and not case.log), _votes_again)


def _votes_again(server: Solo, case: Case) -> None:
    term = case.message.term
    if (server.raft.role, server.raft.current_term) == ("follower", term):  # otherwise, see StepDown
        last = server.raft.log[-1]
        expect_progress(
            server.grants_vote("n2", RequestVote(term, last.index, last.term)),
            t"n1 has not voted in term {term} yet, but refuses to vote.",
        )


def _follows(server: Solo, case: Case) -> None:
    if may_ignore(server, case):
        return

    term = case.message.term
    because = Text(t"the message has term {term}" if term > case.term else t"n2 is the leader in term {term}")
    with advice.hinting(advice.NEWER_TERM[1] if term > case.term else ""):
        server.is_now(because, role="follower", current_term=term)
    leads = any(request.term == term for request in server.messages("n2", AppendEntries))
    with advice.hinting(advice.CHECKS_ROLE):
        expect(not leads, t"n1 sends AppendEntries in term {term}, which it has not won.", decided="sent", unsafe=True)
    if isinstance(case.message, RequestVote) and not case.log:
        server.replies(Text(t"n1 has not voted in term {term} yet"), vote_granted=True, term=term)

    if case.role == "candidate" and term > case.term:  # otherwise, n3 has voted for n2
        server.receive("n3", VoteReply(case.term, True))
        problem = "n1 must give up its election, but a late vote makes it the leader."
        wins = server.wait(REACTION_S, lambda: server.raft.role == "leader")
        with advice.hinting(advice.CHECKS_ROLE):
            expect(not wins, problem, decided="role", unsafe=True)


def older_term(lab: Lab) -> None:
    """RequestVote and AppendEntries, step 1 (§5.1): a server rejects a request with a stale term.

    Hint: Change nothing, and reject the request with your own current_term, so that the sender learns about it.
    """
    check_all(lab, cases(RequestVote | AppendEntries, OLDER), _ignores)


def _ignores(server: Solo, case: Case) -> None:
    because = Text(t"the message has term {case.message.term}")
    if isinstance(case.message, RequestVote | AppendEntries):
        outcome = "success" if isinstance(case.message, AppendEntries) else "vote_granted"
        server.replies(because, **{outcome: False}, term=case.term)
    server.is_now(because, role=case.role, current_term=case.term)
    Solo.has_log(server, because, *case.log)


def one_vote(lab: Lab) -> None:
    """RequestVote, step 2 (§5.2): a server votes for at most one candidate per term.

    Hint: Grant the vote only if voted_for is empty or the candidate. Then record the candidate in voted_for.
    """
    server = lab.server(term=1)
    server.receive("n2", RequestVote(2, 0, 0))
    with advice.hinting(advice.EQUAL_LOGS):
        server.replies("n1 has not voted in term 2 yet", vote_granted=True)

    second_votes.check(lab)


def election_timer(lab: Lab) -> None:
    """Rules for Servers, Followers (§5.2): reset the election timer on hearing from the leader or granting a vote.

    Hint: Do not reset it on any other message. Otherwise, a server that cannot win could keep the others from starting
    an election.
    """
    server = lab.server(term=TERM)
    server.time_out()
    if server.raft.role != "candidate":  # StartElection follows; until then, only a follower's part is required
        server.receive("n3", RequestVote(NEWER, 0, 0))
        server.replies(Text(t"n1 has not voted in term {NEWER} yet"), vote_granted=True)
        return

    selected = [case for case in cases(RequestVote | AppendEntries, OLDER, TERM, NEWER) if case.vote == "n2"]
    check_all(
        lab,
        [*(case for case in selected if not case.log), Case("follower", None, LOG, RequestVote(NEWER, 0, 0))],
        _times_out,
    )


def _times_out(server: Solo, case: Case) -> None:
    """Check that the case's request resets the election timer if, and only if, it should.

    Repeat the request for longer than any election timeout. A candidate with a newer term keeps raising it.
    """
    request = case.message
    for _ in range(round(ELECTION_S / REACTION_S)):
        if isinstance(request, RequestVote):
            request = replace(request, term=request.term + 1) if request.term > TERM else request
            must_reset = server.grants_vote("n3", request)
            because = "it rejects n3's requests"
            problem = t"n1 starts an election even though it granted a vote only {REACTION_S} s earlier."
        else:
            server.receive("n2", request)
            must_reset = request.term >= TERM
            because = "n2 is a stale leader"
            problem = t"n1 starts an election even though the current leader sends AppendEntries every {REACTION_S} s."

        server.wait(REACTION_S)
        if server.raft.role == "candidate":
            expect(not must_reset, problem, rule=RESETS_TIMER)
            return

    problem = (
        t"n1 does not start an election within {ELECTION_S} s. It keeps resetting its timer even though {because}."
    )
    expect(must_reset, problem, decided="timer")


def follower_among_built_in_nodes(lab: Lab) -> None:
    """§5.2: a follower votes in elections and follows the elected leader.

    Hint: In this cluster, n1 and n2 run the built-in Raft. Your class runs as n3 and does not need on_timer yet.
    """
    cluster = lab.cluster(3, built_in=("n1", "n2"))
    leader = cluster.leader()
    cluster.wait()
    expect(
        len(cluster.terms()) == 1, t"{leader} is the leader, but n3 is in a different term: {sorted(cluster.terms())}."
    )

    cluster.crash(leader)
    cluster.wait(0.1)
    if cluster.leader() == "n3":  # it did not vote, which §6 allows only if it also ignores the candidate's term
        server = lab.server()
        server.receive("n2", append(1, (0, 0)))
        if not server.grants_vote("n3", RequestVote(2, 0, 0)) and server.raft.current_term == 2:
            with advice.hinting(advice.VOTE_STAYS_FREE[1]):
                server.replies("n1 has not voted in term 2 yet", vote_granted=True)


# -- a candidate and a leader ------------------------------------------------------------------------------------------


def start_election(lab: Lab) -> None:
    """Rules for Servers, Candidates (§5.2): increment the term, vote for yourself, reset the timer and request votes.

    Hint: on_timer is called when the timer from node.set_timer expires. Set the timer at startup and at the start of
    each election.
    """
    server = lab.server(1, 3, term=4)
    for problem in (
        t"n1 does not start an election within {ELECTION_S} s. Call node.set_timer at startup and in each election.",
        t"n1 does not start a second election within {ELECTION_S} s. Call node.set_timer in each election.",
    ):
        before = server.raft.current_term
        server.time_out()
        term = server.raft.current_term
        expect_progress(term > before, problem, decided="timer")
        server.is_now("the election timeout has expired", role="candidate", current_term=term, voted_for="n1")
        for peer in ("n2", "n3"):
            request = server.message(peer, RequestVote)
            other_term = t"n1 requests a vote from {peer} in term {request.term}; expected term {term}."
            expect_progress(request.term == term, other_term)
            server.describes_log(request)

    if isinstance(lab, Lab):
        _sets_all_timers(server)
    wrong_unit = (
        t"n1 sets its timer to {max(lab.milliseconds, default=0):.0f} s. node.set_timer takes seconds, "
        t"not milliseconds."
    )
    expect(not lab.milliseconds, wrong_unit, decided="timer", stalls=True)  # only the lessons convert it


def _sets_all_timers(server: Solo) -> None:
    """Let n1 win and step down, as far as it can, so that it sets the timers of those roles too."""
    with only_safety(), contextlib.suppress(ProgramError):
        server.elect()
        server.receive("n2", append(server.raft.current_term + 1, (0, 0)))


def count_votes(lab: Lab) -> None:
    """Rules for Servers, Candidates (§5.2): a candidate with votes from a majority of the servers becomes leader.

    Hint: Keep a set of the servers that have granted their vote, and clear it for each election. Count only votes from
    the current term. A majority is more than half of all servers.
    """
    server = lab.server(servers=4)
    first = _campaign(server)
    term = _campaign(server)

    server.receive("n3", VoteReply(first, True))
    server.receive("n4", VoteReply(first, True))
    because = Text(t"both votes are from term {first}, and the current term is {term}")
    server.is_now(because, role="candidate", current_term=term)

    server.receive("n2", VoteReply(term, True))
    server.is_now("n1 has only 2 of 4 votes (n1 and n2), which is not a majority", role="candidate")
    server.receive("n2", VoteReply(term, True))
    server.is_now("n2's second reply is a duplicate, so n1 still has only 2 of 4 votes", role="candidate")
    server.receive("n3", VoteReply(term, False))
    server.is_now("n3 rejected the request, so n1 still has only 2 of 4 votes", role="candidate")

    server.receive("n4", VoteReply(term, True))
    with advice.hinting(advice.OWN_VOTE):
        server.is_now("n1 has 3 of 4 votes (n1, n2 and n4)", role="leader")

    server = lab.server(servers=5)
    for voter in ("n2", "n3"):
        term = _campaign(server)
        server.receive("n5", VoteReply(term, False))
        server.receive(voter, VoteReply(term, True))
        server.wait(REACTION_S)
        problem = t"n1 becomes the leader of term {term} with only 2 of 5 votes from that term (n1 and {voter})."
        expect(server.raft.role != "leader", problem, decided="role", unsafe=True)

    check_all(lab, cases(VoteReply, OLDER, TERM), _ignores)


def _campaign(server: Solo) -> int:
    """Wait for n1's next election, and return its term."""
    before = server.raft.current_term
    server.time_out()
    with advice.checking(advice.STARTS_ELECTION):
        expect_progress(server.raft.current_term > before, t"n1 does not start an election within {ELECTION_S} s.")
    return server.raft.current_term


def heartbeats(lab: Lab) -> None:
    """Rules for Servers, Leaders (§5.2): a new leader sends heartbeats immediately, and then periodically.

    Hint: A leader uses the same timer with a much shorter interval, and must not start an election in on_timer.
    """
    server = lab.server()
    server.elect()
    term = server.raft.current_term
    is_prompt = server.wait(4 * server.tick_s, lambda: server.messages("n2", AppendEntries))
    expect_progress(is_prompt, "n1 does not send AppendEntries to n2.")

    for _ in range(3):
        for peer in ("n2", "n3"):
            expect(server.message(peer, AppendEntries).term == term, t"The heartbeat to {peer} has the wrong term.")
        server.heartbeat()
        with advice.hinting(advice.KEEPS_LEADING):
            server.is_now("nothing has deposed the leader", role="leader", current_term=term)


def step_down(lab: Lab) -> None:
    """Rules for Servers (§5.1, §5.2): step down on a higher term or, as a candidate, on hearing from the leader.

    Hint: An AppendEntries from the current term proves that another server has won the election.
    """
    selected = [*cases(Message, NEWER), *cases(AppendEntries, TERM)]
    check_all(lab, (case for case in selected if case.role != "follower"), _follows)

    try:
        _isolated_leader_keeps_vote(lab)
    except NotApplicableError as error:  # an MIT solution for part A has no log yet
        lab.skipped.append(error)

    server = lab.server(servers=5)
    server.elect()
    newer = server.raft.current_term + 6
    server.receive("n3", VoteReply(newer, False))
    with advice.hinting(advice.NEWER_TERM[1]):
        server.is_now(Text(t"n3 is in term {newer}"), current_term=newer, role="follower")

    server.time_out()
    problem = (
        t"After stepping down, n1 does not start an election within {ELECTION_S} s. "
        t"Restart the election timer when a leader becomes a follower."
    )
    expect(server.raft.current_term > newer, problem, decided="timer", stalls=True)


def _isolated_leader_keeps_vote(lab: Lab) -> None:
    """Check that an isolated leader keeps its vote if it steps down.

    A leader without a quorum may step down within its term (thesis 6.2), in which it has voted for itself.
    """
    server = lab.server(1, term=TERM - 1)
    term = None
    with contextlib.suppress(RuleBrokenError, ExcusedError):  # other scenarios check how it leads
        server.elect()
        term = server.raft.current_term
        server.wait(ISOLATED_S, lambda: server.raft.role != "leader")
    if server.raft.role != "follower" or server.raft.current_term != term:
        return

    votes_again = server.grants_vote("n3", rival_request(term))
    problem = t"n1 steps down in term {term} and votes for n3, although it has already voted for itself in that term."
    expect(not votes_again, problem, decided="role", rule=KEEPS_VOTE, unsafe=True)

    problem = (
        t"n1 steps down in term {term} and clears voted_for, although it has already voted for itself in that term."
    )
    check = expect_progress if rules_out_rivals(server.raft.log[-1].term, term) else partial(expect, unsafe=True)
    check(server.raft.voted_for, problem, decided="role", rule=KEEPS_VOTE)


# -- clusters: the scenarios of the MIT 6.5840 labs, part 3A -----------------------------------------------------------


def initial_election(lab: Lab) -> None:
    """§5.2: a cluster elects one leader, which remains leader as long as nothing fails.

    Hint: Pick each election timeout with node.random, because identical timeouts cause repeated split votes. The
    heartbeat interval must be much shorter than the timeout.
    """
    cluster = lab.cluster(3)
    leader = cluster.leader()
    cluster.wait()
    terms = cluster.terms()
    expect(len(terms) == 1, t"{leader} is the leader, but the servers are in different terms: {sorted(terms)}.")

    cluster.wait(2 * clusters.ELECTION_S)
    with advice.hinting(advice.FREQUENT_HEARTBEATS):
        expect(
            cluster.terms() == terms, t"The term changed from {terms} to {cluster.terms()} even though nothing failed."
        )
        expect(cluster.leader() == leader, "The leader changed even though nothing failed.")


def re_election(lab: Lab) -> None:
    """§5.2: a majority elects a new leader when the old one is disconnected, but a minority cannot elect one.

    Hint: A disconnected leader learns of the higher term from the first message it receives after reconnecting.
    """
    cluster = lab.cluster(3)
    first = cluster.leader()
    cluster.disconnect(first)
    cluster.leader()
    cluster.connect(first)
    cluster.wait()

    second = cluster.leader()
    other = cluster.others(second)[0]
    cluster.disconnect(second, other)
    cluster.wait(2 * clusters.ELECTION_S)
    with advice.hinting(advice.MORE_THAN_HALF):
        expect(not cluster.leaders(), "A server became leader without a majority.")

    cluster.connect(other)
    cluster.leader()
    cluster.connect(second)
    cluster.wait()
    cluster.leader()


def many_elections(lab: Lab) -> None:
    """§5.2: any four of seven servers can elect a leader while the other three are disconnected.

    Hint: Choose a new random election timeout for each election, so that split votes are resolved.
    """
    cluster = lab.cluster(7)
    cluster.leader()
    for _ in range(10):
        away = cluster.rng.sample(cluster.names, 3)
        cluster.disconnect(*away)
        cluster.leader()
        cluster.connect()
    cluster.leader()
