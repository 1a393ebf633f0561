"""Figure 2 as a table: each role, each message, an older, equal or newer term, and each relation of the logs.

A scenario selects cases and checks one aspect of them, so that a mistake costs points in the lesson that teaches it.
"""

import contextlib
from collections.abc import Callable, Iterable, Iterator
from itertools import product
from typing import Any, NamedTuple

from raftlab.learning import AppendEntries, AppendReply, Message, RequestVote, VoteReply
from raftlab.learning.lessons.lab import Lab
from raftlab.learning.lessons.solo import ME, REACTION_S, Solo, append
from raftlab.learning.runtime.failure import NotApplicableError, NotRunError, RuleBrokenError, UnreadableError
from raftlab.texts import Text, said

OLDER, TERM, NEWER = 5, 6, 8
LOG = (1, 3, 3, 3)
STATES = (("follower", None), ("follower", "n2"), ("candidate", ME), ("leader", ME))
# Relative to LOG, as (index, term): empty, shorter, equal, longer, and conflicting with an earlier or a later term.
LOG_ENDS = ((0, 0), (3, 3), (4, 3), (5, 3), (4, 2), (6, 2), (2, 4))
# Such a place, then entries: new, known, overlapping, conflicting (twice), after a gap, and after a conflict.
ENTRIES = ((4, 3, 4, 4), (1, 1, 3), (3, 3, 3, 4), (1, 1, 2), (3, 3, 4), (5, 3, 4), (4, 4, 4))


class Case(NamedTuple):
    """n1's state in TERM, and the message that it receives from n2."""

    role: str
    vote: str | None
    log: tuple[int, ...]  # the terms of the entries
    message: Any


Check = Callable[[Solo, Case], None]


def _messages(role: str, log: tuple[int, ...], term: int) -> Iterator[Message]:
    """The messages that a correct peer can send."""
    ends = LOG_ENDS if log else ((0, 0), (1, 1))
    yield from (RequestVote(term, *end) for end in ends)
    if (role, term) != ("leader", TERM):
        yield from (append(term, end) for end in ends)
        for index, previous, *terms in ENTRIES if log else ():  # the newer leader has already committed them
            yield append(term, (index, previous), *terms, commit=index + len(terms) if term == NEWER else 0)
    if not log or (role, term) == ("leader", NEWER):  # with a log, a deposed leader could retry
        yield from (VoteReply(term, False), AppendReply(term, False))
        yield from (VoteReply(term, True), AppendReply(term, True, 1)) if term == OLDER else ()


def cases(kind: Any, *terms: int) -> Iterator[Case]:
    """The cases with these types of message and these terms, simplest first."""
    for (role, vote), log, term in product(STATES, ((), LOG), terms):
        if not (log and vote == "n2"):  # n2 could not have won that vote with most of these logs
            yield from (Case(role, vote, log, each) for each in _messages(role, log, term) if isinstance(each, kind))


def check_all(lab: Lab, selected: Iterable[Case], check: Check, *, needs_log: bool = False) -> None:
    """Report the first safety violation, or else the first failure. Skip the states that n1 cannot reach yet."""
    outcomes: list[tuple[Case, RuleBrokenError | NotApplicableError | None]] = []
    unreached: set[str] = set()  # roles; each attempt waits for an election
    for case in (each for each in selected if each.role not in unreached):
        error = _outcome(lab, case, check, unreached)
        if (isinstance(error, RuleBrokenError) and error.unsafe) or (isinstance(error, UnreadableError) and needs_log):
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
        server = lab.server(*case.log, term=TERM - 1 if case.vote else TERM)
        if _reaches(server, case):
            log = tuple(entry.term for entry in server.raft.log[1:])  # a leader may have added a no-op
            _check(server, case._replace(log=log, vote=case.vote or server.raft.voted_for), check)
        else:
            lab.skipped.append(NotRunError(Text("The solution cannot be brought into this scenario's initial state.")))
            if case.vote == ME:
                unreached.add(case.role)
    except (RuleBrokenError, NotApplicableError) as error:
        return error
    return None


def _reaches(server: Solo, case: Case) -> bool:
    """If n1 does not reach the state, NewerTerm, StartElection or CountVotes reports why."""
    if case.vote == ME:
        with contextlib.suppress(RuleBrokenError):
            server.elect() if case.role == "leader" else server.time_out()
        return (server.raft.role, server.raft.current_term) == (case.role, TERM)
    return not case.vote or server.grants_vote(case.vote, RequestVote(TERM, 0, 0))


def _check(server: Solo, case: Case, check: Check) -> None:
    server.trust("role", "current_term", "log", "commit_index")
    server.receive("n2", case.message)
    handler = server.handler
    if isinstance(case.message, RequestVote | AppendEntries):
        server.wait(REACTION_S, lambda: server.messages("n2", VoteReply | AppendReply))
    if server.raft.role == "candidate" and server.raft.current_term > max(TERM, case.message.term):
        return  # its election timeout has expired in the meantime
    try:
        check(server, case)
    except RuleBrokenError as error:
        name, error.handler = type(case.message).__name__, handler
        error.args = (Text("n1 receives {0} as a {1} in term {2}: {3}", name, Text(case.role), TERM, said(error)),)
        raise


def may_ignore(server: Solo, case: Case) -> bool:
    """Whether n1 has ignored a candidate while it leads (§6), or a reply to a request from an earlier role."""
    ignorable = {"leader": (RequestVote, VoteReply), "candidate": (AppendReply,), "follower": (VoteReply, AppendReply)}
    is_granted = any(reply.vote_granted for reply in server.messages("n2", VoteReply))
    return isinstance(case.message, ignorable[case.role]) and server.raft.current_term == TERM and not is_granted
