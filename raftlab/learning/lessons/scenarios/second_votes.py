"""The cases of OneVote: ways to get a second vote in a term, and whether that vote can elect a second leader."""

import contextlib
from collections.abc import Iterator
from functools import partial

from msgspec.structs import replace

from raftlab.base.texts import Text, said
from raftlab.learning import AppendEntries, AppendReply, RequestVote, VoteReply
from raftlab.learning.lessons import advice
from raftlab.learning.lessons.checks import elections
from raftlab.learning.lessons.figure_2 import NEWER, OLDER, TERM, UP_TO_DATE, Case, cases, check_all
from raftlab.learning.lessons.lab import Lab
from raftlab.learning.lessons.solo import ME, Solo, append
from raftlab.learning.runtime.failure import NotApplicableError, RuleBrokenError, SlowServerError, expect, only_safety

KEEPS_VOTE = (
    "RequestVote, step 2 (§5.2): a server votes for at most one candidate per term.",
    elections.KEEPS_VOTE.hint,
)


def check(lab: Lab) -> None:
    """Report a second vote. A harmless one does not hide an unsafe one."""
    try:
        _keeps_votes(lab)
    except RuleBrokenError as error:
        if not error.unsafe:  # it must not hide a violation
            _second_votes_are_safe(lab)
            _votes_once_after_a_rejection(lab)
            _is_safe_with_reversed_names(lab)
            _keeps_votes(lab)  # the explanation shows the events of the latest server
        raise
    _votes_once_after_a_rejection(lab)
    _is_safe_with_reversed_names(lab)


def _second_votes_are_safe(lab: Lab) -> None:
    check_all(lab, (case for case in _after_voting() if case.role == "candidate"), _second_vote_is_safe)
    _frees_its_vote_only_once(lab)
    _gives_up_with_its_vote(lab)


def _is_safe_with_reversed_names(lab: Lab) -> None:
    """Let n1 have the highest name, because a class may break a tie between candidates by their names."""
    if not isinstance(lab, Lab):
        return  # an MIT solution is always server 0

    lab.reverses_names = True
    requests = [case for case in cases(RequestVote, TERM) if case.vote]
    for check in (partial(check_all, lab, requests, _keeps_vote), partial(_second_votes_are_safe, lab)):
        with only_safety():
            check()
    lab.reverses_names = False


def _after_voting() -> list[Case]:
    """The cases in which n1 has voted, and stays in its term."""
    selected = [*cases(RequestVote, TERM, OLDER), *cases(AppendEntries | VoteReply, TERM, OLDER)]
    return [case for case in selected if case.vote and (case.message.term == TERM or not case.log)]


def _keeps_votes(lab: Lab) -> None:
    deposed = (case for case in cases(VoteReply | AppendReply, NEWER) if case.vote == ME and not case.log)
    check_all(lab, [*_after_voting(), *deposed], _keeps_vote)
    _defeated_candidate_keeps_vote(lab)


def _votes_once_after_a_rejection(lab: Lab) -> None:
    """Let n1 learn the term from a candidate with a stale log."""
    try:
        server = lab.server(1, term=1, servers=5)
        if not server.grants_vote("n4", RequestVote(NEWER, 0, 0)):  # lesson 1 need not compare the logs
            _votes_once(server, NEWER)
    except NotApplicableError as error:  # an MIT solution for part A has no log yet
        lab.skipped.append(error)


def _votes_once(server: Solo, term: int) -> None:
    """Let two candidates compete for n1's vote in a term that another message has started."""
    last = server.raft.log[-1]
    request = RequestVote(term, last.index, last.term)
    votes_twice = server.grants_vote("n2", request) and server.grants_vote("n3", request)
    expect(not votes_twice, t"n1 votes for both n2 and n3 in term {term}.", decided="sent", unsafe=True)


def _defeated_candidate_keeps_vote(lab: Lab) -> None:
    """Check that a candidate that has lost an election does not vote again in that term.

    It takes five servers for the winner to have another rival.
    """
    server = lab.server(servers=5)
    server.time_out()
    if server.raft.role != "candidate":
        return  # StartElection reports why

    term = server.raft.current_term
    server.receive("n2", append(term, (0, 0)))
    server.receive("n5", RequestVote(term, 0, 0))
    with _as_harmless():
        server.refuses_vote(Text(t"n1 already voted for {ME} in term {term}"))


def _keeps_vote(server: Solo, case: Case) -> None:
    if case.message.term > case.term:
        _votes_once(server, case.message.term)
        return

    with _as_harmless() if case.role == "candidate" else contextlib.nullcontext():
        _refuses_rivals(server, case)


def _refuses_rivals(server: Solo, case: Case) -> None:
    because = Text(t"n1 already voted for {case.vote} in term {case.term}")
    _repeat_rejection(server, case)
    if not elections.rules_out_rivals(server.raft.log[-1].term, case.term):
        _remembers_vote(server, case, because)
    if isinstance(case.message, RequestVote) and case.message.term == case.term:
        with advice.hinting(advice.VOTE_AGAIN if case.vote == "n2" else ""):
            server.replies(because, vote_granted=case.vote == "n2")

    if _has_lost_to_n2(case):
        return  # n3 has voted for n2, so it is no rival
    server.receive("n3", rival_request(case.term))
    server.refuses_vote(because)

    if server.raft.voted_for == "n3":  # it has recorded the refused vote, which a copy of the request could collect
        server.receive("n3", rival_request(case.term))
        server.refuses_vote(because)
    _remembers_vote(server, case, because)


def _remembers_vote(server: Solo, case: Case, because: str) -> None:
    """Fail if n1 has cleared its vote. Any other value passes, because only its replies can do harm."""
    if not server.raft.voted_for:
        with advice.hinting(KEEPS_VOTE[1]):
            server.is_now(because, voted_for=case.vote)


def rival_request(term: int) -> RequestVote:
    return replace(UP_TO_DATE, term=term)


def _repeat_rejection(server: Solo, case: Case) -> None:
    if case.message == VoteReply(case.term, False):
        server.receive("n3", case.message)  # now a candidate has lost the election


def _has_lost_to_n2(case: Case) -> bool:
    return case.role == "candidate" and isinstance(case.message, AppendEntries) and case.message.term == case.term


@contextlib.contextmanager
def _as_harmless() -> Iterator[None]:
    """Let a candidate's second vote cost only its point. `_second_vote_is_safe` then looks for the harm."""
    try:
        yield
    except RuleBrokenError as error:
        if not error.unsafe:
            raise
        problem = Text(t"{said(error)} That departs from Figure 2, but is safe, because n1 has given up its election.")
        harmless = SlowServerError(problem, error.decided, KEEPS_VOTE)
        harmless.lines = error.lines
        raise harmless from None


def _second_vote_is_safe(server: Solo, case: Case) -> None:
    """Check that a candidate that frees its vote cannot help to elect two leaders.

    Only the candidate counts its vote for itself. So it may give that vote to one rival, if it never wins the term.
    """
    chosen = {"n2" for reply in server.messages("n2", VoteReply) if reply.vote_granted}
    _repeat_rejection(server, case)
    is_cleared = not server.raft.voted_for
    chosen |= {name for name, request in _possible_requests(case).items() if server.grants_vote(name, request)}
    if not chosen and not is_cleared:
        return

    if not _has_lost_to_n2(case):  # otherwise, the winner has its majority without n1, and n1's votes decide nothing
        expect(len(chosen) < 2, t"n1 votes for both n2 and n3 in term {case.term}.", decided="sent", unsafe=True)
        other = "n2" if "n3" in chosen else "n3"
        if chosen:
            _must_not_win(server, other)
        else:
            server.receive(other, VoteReply(case.term, True))
        _keeps_vote_after_a_restart(server, other)

    with contextlib.suppress(SlowServerError):  # other scenarios check how it wins an election
        server.elect()
        _keeps_vote_after_a_restart(server, "n3")  # a former leader has the same term and vote as a former candidate


def _possible_requests(case: Case) -> dict[str, RequestVote]:
    """The rivals' requests that a real cluster could send after the case's message."""
    request = rival_request(case.term)
    if _has_lost_to_n2(case):
        return {"n2": request}  # n3 has voted for n2
    if isinstance(case.message, RequestVote) and case.message.term == case.term:
        return {"n3": request, "n2": case.message}  # a candidate's log does not change
    return {"n3": request, "n2": request}


def _frees_its_vote_only_once(lab: Lab) -> None:
    """Let each of four rivals reject n1, and then request its vote."""
    server = lab.server(servers=5)
    server.time_out()
    term = server.raft.current_term

    chosen = []
    for rival in ("n2", "n3", "n4", "n5") if server.raft.role == "candidate" else ():
        server.receive(rival, VoteReply(term, False))
        if server.grants_vote(rival, RequestVote(term, 0, 0)):
            chosen.append(rival)
        if len(chosen) > 1:
            problem = Text(t"n1 votes for both {chosen[0]} and {chosen[1]} in term {term}.")
            raise RuleBrokenError(problem, "sent", unsafe=True)


def _gives_up_with_its_vote(lab: Lab) -> None:
    """Let one rival reject n1 and request its vote, before the other peer votes for n1.

    An MIT solution gets one reply per request, so the peer that votes must not have rejected it.
    """
    server = lab.server()
    server.time_out()
    term = server.raft.current_term
    if server.raft.role != "candidate":
        return

    server.receive("n2", VoteReply(term, False))
    if server.grants_vote("n2", RequestVote(term, 0, 0)):
        _must_not_win(server, "n3")


def _must_not_win(server: Solo, voter: str) -> None:
    term = server.raft.current_term
    server.receive(voter, VoteReply(term, True))
    wins = server.wait(server.tick_s, lambda: server.raft.role == "leader")
    problem = t"n1 votes for a rival in term {term}, but still counts its own vote and becomes the leader."
    expect(not wins, problem, decided="role", unsafe=True)


def _keeps_vote_after_a_restart(server: Solo, rival: str) -> None:
    term = server.raft.current_term
    server.reboot(list(server.raft.peers))
    if server.raft.current_term == term:  # an MIT solution for part A persists nothing yet
        problem = t"n1's vote in term {term} may have elected a leader, but n1 votes again after a restart."
        expect(not server.grants_vote(rival, rival_request(term)), problem, decided="sent", unsafe=True)
