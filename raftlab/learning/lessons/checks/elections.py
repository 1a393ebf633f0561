"""The rules for terms, votes and leaders (§5.1, §5.2, §5.4.1)."""

from collections.abc import Iterator

from msgspec.structs import replace

from raftlab.base import rules
from raftlab.base.texts import Text
from raftlab.learning import RequestVote
from raftlab.learning.lessons import advice
from raftlab.learning.lessons.checks.state import Broken, Knowledge, StateAfterCall, latest_members, names

KEEPS_VOTE = replace(
    rules.VOTE_NEVER_CHANGES,
    hint="Clear voted_for only when the term increases, not whenever the server becomes a follower.",
)
COUNTS_VOTES = replace(rules.WON_BY_A_MAJORITY, hint=advice.MORE_THAN_HALF)
STEPS_DOWN = replace(rules.NEWER_TERM_IS_ADOPTED, decided="role", hint=advice.CHECKS_ROLE)
ONLY_WINNERS_LEAD = replace(rules.ELECTION_SAFETY, decided="sent", hint=advice.CHECKS_ROLE)
REJECTS_OLDER_TERM = replace(
    rules.OLDER_TERM_IS_REJECTED,
    hint="Change nothing, and reject the request with your own current_term, so that the sender learns about it.",
)
COMPARES_LOGS = replace(
    rules.ELECTION_RESTRICTION,
    hint="Compare the terms of the last entries first. Log length matters only if those terms are equal.",
)
DESCRIBES_LOG = replace(rules.ELECTION_RESTRICTION, hint=advice.DESCRIBES_LOG[1])


def broken_by_call(known: Knowledge, before: StateAfterCall, after: StateAfterCall) -> Iterator[Broken]:
    me = known.me
    if after.term < before.term:
        problem = Text(t"{me} went back from term {before.term} to term {after.term}.")
        yield rules.TERM_NEVER_GOES_BACK, problem

    if changes_vote(before, after) and _may_be_counted(known, before.vote, after):
        if after.vote:
            yield rules.VOTE_NEVER_CHANGES, _votes_twice(me, after.term, before.vote, after.vote)
        elif not rules_out_rivals(after.log[-1].term, after.term):
            problem = Text(t"{me} voted in term {after.term} for {before.vote} and then cleared that vote.")
            yield KEEPS_VOTE, problem

    if after.role != "leader" or known.has_won(after.term, before, after):
        return
    if before.role == "leader" and after.term > before.term:
        yield STEPS_DOWN, Text(t"{me} adopted term {after.term}, but remained the leader.")
    else:
        problem = Text(
            t"{me} became the leader of term {after.term} with the votes of {names(known.votes(after.term))}, "
            t"but the members are {names(latest_members(after.log))}."
        )
        yield COUNTS_VOTES, problem


def changes_vote(before: StateAfterCall, after: StateAfterCall) -> bool:
    return after.term == before.term and before.vote not in (None, after.vote)


def rules_out_rivals(last_term: int, term: int) -> bool:
    """Whether a log that ends in `last_term` is more up-to-date than that of any candidate for this term."""
    return last_term == term


def _may_be_counted(known: Knowledge, candidate: str | None, state: StateAfterCall) -> bool:
    """Whether a vote in the current term may be part of a majority: its candidate has neither lost nor given up."""
    has_lost = known.terms[state.term].leader not in ("", candidate)
    has_given_up = candidate == known.me and state.role == "follower" and state.term not in known.led_terms
    return not has_lost and not has_given_up


def _votes_twice(me: str, term: int, first: str | None, second: str) -> Text:
    return Text(t"{me} voted in term {term} for {first} and again for {second}.")


def broken_by_vote(known: Knowledge, state: StateAfterCall, candidate: str) -> Iterator[Broken]:
    """Check a vote that the server has sent in its current term."""
    me = known.me
    term = known.terms[state.term]
    if candidate not in term.candidates:
        if candidate in known.stale_candidates:
            problem = Text(t"{me} voted for {candidate} in term {state.term}, but has no request from that term.")
            yield REJECTS_OLDER_TERM, problem
        return

    first = me if state.term in known.led_terms else term.chosen
    if first not in ("", candidate) and _may_be_counted(known, first, state):
        yield rules.ONE_VOTE_PER_TERM, _votes_twice(me, state.term, first, candidate)

    last_term, last_index = theirs = term.candidates[candidate]
    if theirs < state.end and not term.leader:  # a leader may have changed the log while the vote was in an outbox
        problem = Text(
            t"{me} voted for {candidate}, whose log ends with entry {last_index} from term {last_term}. "
            t"Its own log ends with entry {state.log[-1].index} from term {state.log[-1].term}."
        )
        yield COMPARES_LOGS, problem


def broken_by_vote_request(known: Knowledge, state: StateAfterCall, request: RequestVote) -> Iterator[Broken]:
    if (request.last_log_term, request.last_log_index) > state.end and not known.terms[state.term].leader:
        problem = Text(
            t"{known.me} requested votes with last_log_index={request.last_log_index} and "
            t"last_log_term={request.last_log_term}, "
            t"but its log ends with entry {state.log[-1].index} from term {state.log[-1].term}."
        )
        yield DESCRIBES_LOG, problem
