"""Figure 2 as a table: each role, each message, an older, equal or newer term, and each relation of the logs.

A scenario selects cases and checks one aspect of them, so that a mistake costs points in the lesson that teaches it.
"""

import contextlib
from collections.abc import Callable, Iterable, Iterator
from itertools import product
from typing import Any, NamedTuple

from msgspec.structs import replace

from raftlab.base.texts import Text, said
from raftlab.learning import AppendEntries, AppendReply, Message, RequestVote, VoteReply
from raftlab.learning.lessons.lab import Lab
from raftlab.learning.lessons.solo import ME, REACTION_S, Solo, append
from raftlab.learning.runtime.failure import NotApplicableError, NotRunError, RuleBrokenError, UnreadableError

# `Solo.catches_up` uses terms 4 and 5, and the term before TERM.
OLDER = 7
TERM = 9  # of n1, unless its own election takes it further
NEWER = 11
LOG = (1, 3, 3, 3)  # the terms of n1's entries, in the cases in which it has a log
UP_TO_DATE = RequestVote(TERM, 9, 6)  # from a candidate whose log is more up-to-date than LOG
STATES = (("follower", None), ("follower", "n2"), ("candidate", ME), ("leader", ME))  # role and vote


class _LogEnd(NamedTuple):
    last_index: int
    last_term: int


class _Append(NamedTuple):
    prev_index: int
    prev_term: int
    terms: tuple[int, ...]


# The sender's log, compared with LOG
LOG_ENDS = (
    _LogEnd(last_index=0, last_term=0),  # empty
    _LogEnd(last_index=3, last_term=3),  # shorter
    _LogEnd(last_index=4, last_term=3),  # equal
    _LogEnd(last_index=5, last_term=3),  # longer
    _LogEnd(last_index=4, last_term=2),  # as long, but from an earlier term
    _LogEnd(last_index=6, last_term=2),  # longer, but from an earlier term
    _LogEnd(last_index=2, last_term=6),  # shorter, but from a later term
)
# The sender's log, compared with an empty log
_SHORT_LOG_ENDS = (
    _LogEnd(last_index=0, last_term=0),  # equal
    _LogEnd(last_index=1, last_term=1),  # longer
)
# The entries of a request, compared with LOG
ENTRIES = (
    _Append(prev_index=4, prev_term=3, terms=(6, 6)),  # new entries
    _Append(prev_index=1, prev_term=1, terms=(3,)),  # a known entry
    _Append(prev_index=3, prev_term=3, terms=(3, 6)),  # a known entry and a new one
    _Append(prev_index=1, prev_term=1, terms=(2,)),  # a conflict in the middle of the log
    _Append(prev_index=3, prev_term=3, terms=(6,)),  # a conflict at its end
    _Append(prev_index=5, prev_term=3, terms=(6,)),  # after a gap
    _Append(prev_index=4, prev_term=6, terms=(6,)),  # after a conflict
)


class Case(NamedTuple):
    """n1's state, and the message that it receives from n2."""

    role: str
    vote: str | None
    log: tuple[int, ...]  # the terms of the entries
    message: Any
    term: int = TERM


Check = Callable[[Solo, Case], None]


def _messages(role: str, log: tuple[int, ...], term: int) -> Iterator[Message]:
    """The messages that a correct peer can send."""
    ends = LOG_ENDS if log else _SHORT_LOG_ENDS
    if (role, term) != ("leader", TERM):  # n2 has voted for n1, so it neither campaigns nor leads
        for end in ends:
            yield RequestVote(term, end.last_index, end.last_term)
        for end in ends:
            yield append(term, end)
        if log:
            for prev_index, prev_term, terms in ENTRIES:
                commit = prev_index + len(terms) if term == NEWER else 0  # the newer leader has committed them
                yield append(term, (prev_index, prev_term), *terms, commit=commit)

    if not log or (role, term) == ("leader", NEWER):  # with a log, a deposed leader could retry
        yield VoteReply(term, vote_granted=False)
        yield AppendReply(term, success=False)
        if term == OLDER:
            yield VoteReply(term, vote_granted=True)
            yield AppendReply(term, success=True, match_index=1)


def cases(kind: Any, *terms: int) -> Iterator[Case]:
    """The cases with these types of message and these terms, simplest first."""
    for (role, vote), log, term in product(STATES, ((), LOG), terms):
        for message in _messages(role, log, term):
            if isinstance(message, kind) and (not log or vote != "n2" or _may_follow_vote(message)):
                yield Case(role, vote, log, message)


def _may_follow_vote(message: Message) -> bool:
    """Whether n2 can send this in the term in which its log was up-to-date enough for a server with LOG."""
    is_outdated = isinstance(message, RequestVote) and (message.last_log_term, message.last_log_index) < (
        LOG[-1],
        len(LOG),
    )
    return message.term == TERM and not is_outdated


def check_all(lab: Lab, selected: Iterable[Case], check: Check, *, needs_log: bool = False) -> None:
    """Report the first safety violation, or else the first failure. Skip the states that n1 cannot reach yet."""
    outcomes: list[tuple[Case, RuleBrokenError | NotApplicableError | None]] = []
    unreached: set[str] = set()  # roles; each attempt waits for an election
    for case in selected:
        if case.role in unreached:
            continue
        error = _outcome(lab, case, check, unreached)
        if isinstance(error, RuleBrokenError) and error.unsafe:
            raise error
        if isinstance(error, UnreadableError) and needs_log:
            raise error
        outcomes.append((case, error))

    for case, error in outcomes:
        if isinstance(error, RuleBrokenError):
            _outcome(lab, case, check, unreached)  # the explanation shows the events of the latest server
            raise error

    skipped = [error for _, error in outcomes if isinstance(error, NotApplicableError)]
    if len(skipped) == len(outcomes):
        raise skipped[0]
    lab.skipped += skipped


def _outcome(lab: Lab, case: Case, check: Check, unreached: set[str]) -> RuleBrokenError | NotApplicableError | None:
    lab.close()
    try:
        has_leader = isinstance(case.message, AppendEntries) and case.message.term == TERM and not case.vote
        server = lab.server(*case.log, term=TERM - 1 if case.vote else TERM, has_leader=has_leader)
        if _reaches(server, case):
            _check(server, _as_reached(server, case), check)
        else:
            lab.skipped.append(NotRunError(Text("The solution cannot be brought into this scenario's initial state.")))
            if case.vote == ME:
                unreached.add(case.role)
    except (RuleBrokenError, NotApplicableError) as error:
        return error
    return None


def _reaches(server: Solo, case: Case) -> bool:
    """Try to give n1 the case's role and vote. If that fails, NewerTerm, StartElection or CountVotes reports why."""
    if case.vote == ME:
        with contextlib.suppress(RuleBrokenError):
            if case.role == "leader":
                server.elect()
            else:
                server.time_out()
        return server.raft.role == case.role and server.raft.current_term >= TERM
    return not case.vote or server.grants_vote(case.vote, _candidacy(case))


def _as_reached(server: Solo, case: Case) -> Case:
    """Adapt the case to what n1 has done: a leader may have added a no-op, and an election may have skipped terms."""
    raft = server.raft
    term = raft.current_term if case.vote == ME else TERM
    message = replace(case.message, term=case.message.term + term - TERM)
    return Case(case.role, case.vote or raft.voted_for, tuple(entry.term for entry in raft.log[1:]), message, term)


def _candidacy(case: Case) -> RequestVote:
    """The vote request for TERM that the sender of the case's message may have sent before it."""
    match case.message:
        case RequestVote(term, last_index, last_term) if term == TERM:
            return RequestVote(TERM, last_index, last_term)
        case _ if case.log:
            return UP_TO_DATE
        case AppendEntries(term, index, previous_term, entries) if term == TERM:
            return RequestVote(TERM, index + len(entries), entries[-1].term if entries else previous_term)
        case _:
            return RequestVote(TERM, 0, 0)


def _check(server: Solo, case: Case, check: Check) -> None:
    server.trust("role", "current_term", "log", "commit_index")
    server.receive("n2", case.message)
    handler = server.handler
    if isinstance(case.message, RequestVote | AppendEntries):
        server.wait(REACTION_S, lambda: server.messages("n2", VoteReply | AppendReply))
    if server.raft.role == "candidate" and server.raft.current_term > max(case.term, case.message.term):
        return  # its election timeout has expired in the meantime

    try:
        check(server, case)
    except RuleBrokenError as error:
        name = type(case.message).__name__
        error.handler = handler
        error.args = (Text(t"n1 receives {name} as a {Text(case.role)} in term {case.term}: {said(error)}"),)
        raise


def may_ignore(server: Solo, case: Case) -> bool:
    """Whether n1 has ignored a candidate while it leads (§6), or a reply to a request from an earlier role."""
    ignorable = {"leader": (RequestVote, VoteReply), "candidate": (AppendReply,), "follower": (VoteReply, AppendReply)}
    is_granted = any(reply.vote_granted for reply in server.messages("n2", VoteReply))
    return isinstance(case.message, ignorable[case.role]) and server.raft.current_term == case.term and not is_granted
