"""A run as a list of short stories: its first violation, and then its situations, or else its faults."""

from bisect import bisect_left
from collections.abc import Iterator
from typing import NamedTuple

from msgspec.structs import replace

from raft_zmq.events import BecameLeader, LogTruncated
from raftlab import rules
from raftlab.checker.explaining.fault_words import describe, faults_before, faults_of
from raftlab.checker.facts import Fault, FaultScenario, Reached, Run
from raftlab.checker.node_logs.gaps import describe_gap
from raftlab.checker.times import seconds, to_unix_s, to_utc, unix_s, utc_offset_s, with_run_times
from raftlab.checker.verdict import Verdict, Violation
from raftlab.checker.words import capitalized, counted, utc
from raftlab.history import Operation
from raftlab.report import quotes, reported_logs
from raftlab.report.logs import Table, side_by_side
from raftlab.report.picture import Picture, draw
from raftlab.report.quotes import Quote
from raftlab.report.timeline import Timeline, begin_s, fault_label
from raftlab.report.violations import first_violation
from raftlab.report.waits import describe_waits, idle_s_around, waits_s

FAULTS_MAX = 24  # the timeline has all
RECOVERY_S = 1.0  # shown after a fault
LEAD_IN_S = 2.0  # shown before a violation outside the lab's situations
AFTERMATH_S = 0.25  # shown after a violation
ELECTIONS_MAX = 3  # named in a story

_RAFTS_DUTY = "The guarantees of Figure 3 hold, and no acknowledged write is lost."

ABOUT_LOGS = {
    "writes at an isolated leader",
    "candidate with a conflicting log",
    "repair of a diverged log",
    "writes while a node is down",
    "candidate with a shorter log",
}
# What follows from the checks of a run that has passed, where the situation's proof shows only the attempt
IF_PASSED = {
    "writes at an isolated leader": "It acknowledged none of these writes.",
    "candidate with a conflicting log": "The candidate did not win with that log.",
    "read at a deposed leader": "It did not return the old value.",
    "candidate with a shorter log": "The candidate did not win with that log.",
    "two candidates in one term": "No node voted for both.",
}


class Story(NamedTuple):
    """What the lab did, what the nodes had to do, and what they did. `result` is "" if it cannot be told.

    `period` is on the timeline's axis. Violations in the safety tests, and situations of 0.4.0, have none.
    """

    title: str
    result: str
    action: str
    duty: str
    outcome: str
    period: tuple[float, float] | None = None
    picture: Picture | None = None
    quotes: tuple[Quote, ...] = ()
    logs: tuple[Table, ...] = ()
    clients: str = ""
    gaps: str = ""
    violation: Violation | None = None


def stories_of(run: Run, verdict: Verdict, timeline: Timeline, lesson: str = "") -> list[Story]:
    """`lesson` is what an experiment is meant to show."""
    evidence = _Evidence(run, verdict, timeline)
    found: list[Reached] = []
    if scenario := run.fault_scenario:
        found += [*scenario.reached, *filter(None, [scenario.stopped_in]), *evidence.client_scenario(scenario)]
    if not any(situation.begin for situation in found):
        found += evidence.faults(lesson)

    stories = [evidence.story(situation) for situation in found]
    if violation := first_violation(run, verdict):
        stories.insert(0, evidence.violation_story(violation, found if scenario else []))
    return stories


def whole_story(run: Run, verdict: Verdict, timeline: Timeline) -> Story | None:
    """The first violation of a short experiment, or else all its faults as one story."""
    evidence = _Evidence(run, verdict, timeline)
    if violation := first_violation(run, verdict):
        return evidence.violation_story(violation, [])

    faults = list(evidence.faults(lesson=""))
    if not faults:
        return None
    action = " ".join(fault.action for fault in faults)
    return evidence.story(replace(faults[0], end=max(fault.end for fault in faults), action=action))


class _Evidence:
    """A run's logs and operations, prepared for questions about a period."""

    def __init__(self, run: Run, verdict: Verdict, timeline: Timeline) -> None:
        self._run = run
        self._verdict = verdict
        self._timeline = timeline
        self._begin_s = begin_s(verdict)
        self._to_utc = to_utc(run)
        self._offset_s, _ = utc_offset_s(run)
        self._faults = faults_of(run)

        operations = sorted(run.histories.operations, key=lambda operation: operation.call)
        self._requests = list(zip(operations, waits_s(operations), strict=True))

    def story(self, situation: Reached) -> Story:
        title = self._sentence_case(situation.title)
        proof = f"{self._sentence_case(situation.proof)}." if situation.proof else ""
        if not situation.begin:
            return Story(title, "passed" if self._verdict.ok else "", "", "", proof)

        begin, end = situation.begin, situation.end
        period = self._at(begin), self._at(end)
        is_cut_short = self._run.fault_scenario and situation is self._run.fault_scenario.stopped_in
        noticed = [found for found in self._verdict.violations if begin <= found.ts <= end]
        broken = [found for found in noticed if not is_cut_short or found.rule_id in situation.tests]
        names = ", ".join(dict.fromkeys(found.rule for found in broken or noticed))
        deletions = [line for line in self._run.of(LogTruncated) if begin <= line.ts <= end]
        outcome = [
            f"{'Failed' if broken else 'Noticed in these seconds'}: {names}." if names else "",
            "The scenario stopped here." if is_cut_short else proof,
            IF_PASSED.get(situation.title, "") if self._verdict.ok else "",
            self._deletion(deletions[0].node, deletions[0].event, proof) if deletions else "",
            *self._leaders(*period),
        ]

        lines = quotes.of_period(self._timeline, period, situation)
        is_about_logs = situation.title in ABOUT_LOGS or (deletions and situation.title not in quotes.BY_SITUATION)
        return Story(
            title,
            result="failed" if broken else "passed" if self._verdict.ok else "",
            action=self._in_run_time(self._action(situation)),
            duty=situation.duty,
            outcome=" ".join(filter(None, outcome)),
            period=period,
            picture=draw(self._timeline, period, lines, None),
            quotes=tuple(lines),
            logs=reported_logs.before_and_after(self._run, self._verdict, begin, end) if is_about_logs else (),
            clients=self._clients(begin, end) if self._run.fault_scenario else "",  # others may ask only one node
            gaps=self._gaps(begin, end),
        )

    def violation_story(self, violation: Violation, found: list[Reached]) -> Story:
        """The text, the picture and the lines are all about this one violation."""
        what = self._in_run_time(violation.what)
        story = Story(f"First violation: {violation.rule}", "failed", "", violation.claim, what, violation=violation)
        if not violation.ts:
            return story

        at = self._at(violation.ts)
        situation = next((each for each in found if each.begin <= violation.ts <= each.end), None)
        lines = quotes.of_evidence(self._timeline, violation.evidence)
        times = [at, *(line.at for line in lines)]
        begin = min(self._at(situation.begin) if situation else max(at - LEAD_IN_S, 0), *times)
        end = max(*times, min(max(times) + AFTERMATH_S, self._timeline.end))
        lines = lines or quotes.of_period(self._timeline, (begin, end), situation)

        simulated = side_by_side(self._run.simulated.logs if self._run.simulated else ())
        table = simulated or reported_logs.at_violation(self._run, self._verdict, violation)
        action = self._action(situation) if situation else " ".join(faults_before(self._run, violation.ts))
        return story._replace(
            action=self._in_run_time(action),
            period=(begin, end),
            picture=draw(self._timeline, (begin, end), lines, at),
            quotes=tuple(lines),
            logs=(table,) if table else (),
            gaps=self._gaps(utc(self._begin_s + begin), utc(self._begin_s + end)),
        )

    def client_scenario(self, scenario: FaultScenario) -> Iterator[Reached]:
        """The client runs after the fault scenario, and kills a leader too. It records no situation."""
        check = next((check for check in self._verdict.checks if check.rule_id == rules.CLIENT_SCENARIO.id), None)
        later = [operation for operation, _ in self._requests[self._requests_before(scenario.end) :]]
        if not (check and later and any(situation.begin for situation in scenario.reached)):
            return

        begin, end = self._span(later)
        faults = " ".join(describe(fault) for fault in self._faults if begin <= fault.ts <= end)
        action = f"Ran the steps in the client log. {faults}".strip()
        duty = "Every step gets the response that the client expects."
        yield Reached("the client's scenario", check.detail, (), begin, end, action, duty)

    def faults(self, lesson: str) -> Iterator[Reached]:
        """A situation for each fault, or one for the clients' whole time if there was none."""
        claims = (check.claim for check in self._verdict.checks if check.rule_id != rules.EXPECTATION.id)
        duty = lesson or (_RAFTS_DUTY if self._run.logs else " ".join(claims))
        for fault in self._faults[:FAULTS_MAX]:
            effect = f" Effect: {fault.effect}." if fault.effect else ""
            yield Reached(fault_label(fault), "", (), fault.ts, self._recovered(fault), describe(fault) + effect, duty)

        if self._requests and not self._faults:
            operations = [operation for operation, _ in self._requests]
            action = f"Clients sent {counted(len(operations), 'request')}. The run records no fault."
            yield Reached("without faults", "", (), *self._span(operations), action, duty)

    def _action(self, situation: Reached) -> str:
        """If the scenario stopped in the situation, the lab may not have done all that it had planned."""
        if not (self._run.fault_scenario and situation is self._run.fault_scenario.stopped_in):
            return situation.action

        faults = [describe(fault) for fault in self._faults if situation.begin <= fault.ts <= situation.end]
        return " ".join(["Began to set up this situation.", *faults])

    def _recovered(self, fault: Fault) -> str:
        run_end_s = self._begin_s + self._timeline.end
        end_s = min(to_unix_s(fault.end_ts) + RECOVERY_S, run_end_s) if fault.end_ts else run_end_s
        return max(fault.ts, utc(end_s))

    def _span(self, operations: list[Operation]) -> tuple[str, str]:
        end_ns = max(operation.return_ or operation.call for operation in operations)
        return self._to_utc(operations[0].call), self._to_utc(end_ns)

    def _deletion(self, node: str, deleted: LogTruncated, proof: str) -> str:
        first, last = deleted.first_index, deleted.last_index
        entries = f"entry {first}" if first == last else f"entries {first} to {last}"
        told = "" if f"{node} deleted" in proof else f"{node} deleted its {entries}. "
        if not self._verdict.ok:
            return f"{told}Its commit index was {deleted.commit_index}."
        reason = "they conflicted with a later leader's log, which has every committed entry (§5.4)"
        return f"{told}That was safe: the deleted entries were never committed, because {reason}."

    def _leaders(self, begin: float, end: float) -> Iterator[str]:
        if not self._run.logs:
            yield from self._acknowledgments(begin, end)
            return

        before, after = self._leader_at(begin), self._leader_at(end)
        elections = [(self._at(line.ts), line.node, line.term) for line in self._run.of(BecameLeader)]
        won = sorted(election for election in elections if begin < election[0] <= end)
        if before and after == before and not won:
            yield f"{before[1]} led term {before[0]} throughout."
        for at, node, term in won[:ELECTIONS_MAX]:
            yield f"{node} won term {term} at {seconds(at - self._timeline.zero)}."
        if later := won[ELECTIONS_MAX:]:
            yield f"{counted(len(later), 'more election')} followed."
        if not after:
            yield f"The logs show {'' if won else 'no election won, and '}no leader at the end."

    def _leader_at(self, at: float) -> tuple[int, str] | None:
        """The term and the name of the newest leader. An isolated node may still lead an older term."""
        states = {lane.name: lane.state_at(at) for lane in self._timeline.nodes}
        return max(((state.term, node) for node, state in states.items() if state.role == "leader"), default=None)

    def _acknowledgments(self, begin: float, end: float) -> Iterator[str]:
        """Another server logs no events, so only its responses show what its nodes did."""
        times: dict[str, list[float]] = {}
        for operation, _ in self._requests:
            at = operation.end / 1e9 + self._offset_s - self._begin_s
            if operation.is_write and operation.result == "ok" and begin <= at <= end:
                times.setdefault(operation.node or "The server", []).append(at - self._timeline.zero)

        for node, own in times.items():
            yield f"{node} acknowledged {counted(len(own), 'write')} from {seconds(min(own))} to {seconds(max(own))}."
        if not times:
            yield "No write was acknowledged."

    def _clients(self, begin: str, end: str) -> str:
        until_end = self._requests[: self._requests_before(end)]
        won = (line for line in self._run.of(BecameLeader) if begin < line.ts <= end)
        idle_s = max((idle_s_around(unix_s(line) - self._offset_s, until_end) for line in won), default=0.0)
        return " ".join(describe_waits(until_end[self._requests_before(begin) :], idle_s))

    def _gaps(self, begin: str, end: str) -> str:
        sentences = [
            f"The state of {node.node} is unknown: {describe_gap(gap)}."
            for node in self._verdict.coverage.nodes
            for gap in node.gaps
            if gap.begin < end and (not gap.end or begin < gap.end)
        ]
        return self._in_run_time(" ".join(sentences))

    def _sentence_case(self, text: str) -> str:
        return text if text.startswith(tuple(lane.name for lane in self._timeline.nodes)) else capitalized(text)

    def _in_run_time(self, text: str) -> str:
        return with_run_times(text, utc(self._begin_s + self._timeline.zero), 0.0)

    def _at(self, ts: str) -> float:
        return to_unix_s(ts) - self._begin_s

    def _requests_before(self, ts: str) -> int:
        return bisect_left(self._requests, ts, key=lambda request: self._to_utc(request[0].call))
