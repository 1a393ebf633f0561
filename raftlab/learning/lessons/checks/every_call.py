"""A server whose every call is checked."""

from collections.abc import Iterable, Iterator
from typing import Any, ClassVar

from msgspec.structs import replace

from raftlab.base import rules
from raftlab.base.rules import Rule
from raftlab.base.texts import Text
from raftlab.learning import AppendEntries, AppendReply, Message, RequestVote, VoteReply
from raftlab.learning.lessons import advice
from raftlab.learning.lessons.checks import commits, elections, logs, members
from raftlab.learning.lessons.checks.reads import CheckedReads
from raftlab.learning.lessons.checks.state import Broken, Knowledge, StateAfterCall
from raftlab.learning.runtime.program import Save, Send
from raftlab.simulation.core.checker import ViolationError
from raftlab.simulation.core.violated import violated

KEEPS_STORED_STATE = replace(
    rules.STATE_SURVIVES_RESTARTS, hint="The node provides current_term, voted_for and log at startup."
)
# The rules, by the lesson that teaches them
RULES: dict[int, tuple[Rule, ...]] = {
    1: (
        rules.TERM_NEVER_GOES_BACK,
        rules.VOTE_NEVER_CHANGES,
        rules.ONE_VOTE_PER_TERM,
        elections.COUNTS_VOTES,
        elections.KEEPS_VOTE,
        elections.STEPS_DOWN,
        elections.ONLY_WINNERS_LEAD,
        elections.REJECTS_OLDER_TERM,
    ),
    2: (
        elections.COMPARES_LOGS,
        elections.DESCRIBES_LOG,
        rules.LOG_MATCHING,
        rules.LEADER_APPEND_ONLY,
        rules.TRUNCATES_ONLY_A_CONFLICT,
        rules.COMMITTED_ENTRIES_STAY,
        rules.COMMITS_WHAT_WAS_COMMITTED,
        logs.ACKNOWLEDGES_VERIFIED,
        logs.DELETES_CONFLICT,
        logs.SENDS_ITS_LOG,
        logs.STORES_WHAT_WAS_SENT,
        commits.COUNTS_REPLICAS,
        commits.ANNOUNCES_COMMIT,
    ),
    3: (KEEPS_STORED_STATE,),
    4: (rules.LEADER_COMMITS_ITS_OWN_TERM,),
    6: (rules.SNAPSHOT_KEEPS_WHAT_MATCHES, logs.DROPS_CONFLICTING_LOG),
    7: (
        rules.ONE_CHANGE_AT_A_TIME,
        rules.MAJORITIES_OVERLAP,
        members.COMPACTS_CONFIGURATION,
        members.USES_LATEST_CONFIGURATION,
        commits.HALF_IS_TOO_FEW,
    ),
}
LESSON_OF = {rule: lesson for lesson, taught in RULES.items() for rule in taught}
# The rules that a server also breaks if it has the wrong peers, or has kept a conflicting entry
COUNTS = (elections.COUNTS_VOTES, commits.COUNTS_REPLICAS, commits.HALF_IS_TOO_FEW)
MATCHES = (rules.LOG_MATCHING, logs.ACKNOWLEDGES_VERIFIED, rules.COMMITS_WHAT_WAS_COMMITTED)
# The rules about a wrong state, which explains whatever the server does wrong next
CAUSES = (
    members.USES_LATEST_CONFIGURATION,
    logs.DELETES_CONFLICT,
    logs.STORES_WHAT_WAS_SENT,
    rules.TRUNCATES_ONLY_A_CONFLICT,
)


class RuleCheckingServer(CheckedReads):
    """A server that raises ViolationError from the call that breaks a rule."""

    checked_lessons: ClassVar[Iterable[int]] = tuple(RULES)  # only their rules apply
    violations: ClassVar[list[ViolationError] | None] = None  # if set, it collects them, and the server goes on
    led_terms: ClassVar[set[int] | None] = None  # set if the class has only one server, to remember across restarts

    def __init__(self, me: str, *arguments: Any, **state: Any) -> None:
        self._known = Knowledge(me, state["log"][0], set() if self.led_terms is None else self.led_terms)
        super().__init__(me, *arguments, **state)

    @property
    def wrong_peers(self) -> str:
        """How the server's peers came to contradict its log; "" if they do not."""
        return self._known.wrong_peers

    def _ask(self, event: str, **fields: Any) -> Any:
        known = self._known
        self._before = before = self._state()  # at the start, this is what the disk has
        if event == "message":
            known.receive(fields["sender"], fields["message"], before.term)
        elif event == "snapshot":
            known.snapshot = fields["last"]

        response = super()._ask(event, **fields)

        after = self._state()
        self._report(broken_by_start(known.me, before, after) if event == "start" else ())
        if after.log != before.log or after.peers != before.peers:
            self._report(members.broken_by_peers(known, after, "__init__" if event == "start" else f"on_{event}"))
        self._report(broken_by_call(known, before, after))
        for action in response.actions:
            if isinstance(action, Send):
                self._report(broken_by_message(known, after, action.to, action.message))
                known.send(action.to, action.message)
        if after.role == "leader":
            known.led_terms.add(after.term)
        return response

    def _do(self, action: Any, event: str, received: object) -> None:
        """Also check a log that a follower saves during a call, because the server may crash right afterwards."""
        if isinstance(action, Save) and self.role == "follower" and self.log != self._before.log:
            self._report(logs.broken_by_new_log(self._known, self._before, self._state()))
        super()._do(action, event, received)

    def _state(self) -> StateAfterCall:
        log = list(self.log)
        return StateAfterCall(self.role, self.current_term, self.voted_for, log, self.commit_index, self.peers)

    def _report(self, broken: Iterable[Broken]) -> None:
        for rule, problem in map(self._cause_of, broken):
            if not self._checks(rule):
                continue
            if rule is logs.SENDS_ITS_LOG and not self.methods:  # a program in another language reports its log
                problem = Text(t"{problem} {advice.UNREPORTED_ENTRY}")
            if self.violations is None:
                raise violated(rule, problem)
            self.violations.append(violated(rule, problem))

    def _checks(self, rule: Rule) -> bool:
        return LESSON_OF[rule] in self.checked_lessons

    def _cause_of(self, broken: Broken) -> Broken:
        """The wrong state that explains this violation, or else the violation itself."""
        rule, problem = broken
        if rule in COUNTS and self._checks(members.USES_LATEST_CONFIGURATION) and (cause := self.wrong_peers):
            return members.USES_LATEST_CONFIGURATION, Text(t"{cause} {problem}")
        if rule in MATCHES and (cause := logs.kept_conflict(self._known, self._state())):
            return logs.DELETES_CONFLICT, cause
        return broken


def broken_by_start(me: str, stored: StateAfterCall, after: StateAfterCall) -> Iterator[Broken]:
    """A server may start an election at once, but it forgets nothing."""
    if after.term < stored.term:
        lost = Text(t"term {stored.term}")
    elif elections.changes_vote(stored, after):
        lost = Text(t"its vote for {stored.vote} in term {stored.term}")
    elif after.lacks(last := stored.log[-1]):
        lost = Text(t"entry {last.index} from term {last.term}")
    else:
        return
    yield KEEPS_STORED_STATE, Text(t"{me} started without {lost}, which is on its disk.")


def broken_by_call(known: Knowledge, before: StateAfterCall, after: StateAfterCall) -> Iterator[Broken]:
    yield from elections.broken_by_call(known, before, after)
    if after.log != before.log:
        yield from logs.broken_by_new_log(known, before, after)
        yield from members.broken_by_new_log(known, before, after)
    if after.commit_index > before.commit_index:
        yield from commits.broken_by_commit(known, before, after)


def broken_by_message(known: Knowledge, state: StateAfterCall, to: str, message: Message) -> Iterator[Broken]:
    """Check that what a message claims is true."""
    if message.term != state.term or not message.term:
        return  # it has waited in an outbox, or belongs to a pre-vote

    match message:
        case RequestVote():
            yield from elections.broken_by_vote_request(known, state, message)
        case VoteReply(vote_granted=True):
            yield from elections.broken_by_vote(known, state, to)
        case AppendEntries() if not known.has_won(state.term, state):
            problem = Text(t"{known.me} sent AppendEntries in term {state.term}, which it has not won.")
            yield elections.ONLY_WINNERS_LEAD, problem
        case AppendEntries():
            yield from logs.broken_by_request(known, state, message)
            yield from commits.broken_by_announcement(known, state, message.leader_commit)
        case AppendReply(success=True):
            yield from logs.broken_by_acknowledgment(known, state, message.match_index)
        case _:
            pass
