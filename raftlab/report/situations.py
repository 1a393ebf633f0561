"""A run as a list of short stories: its first violation, and then its situations, or else its faults."""

from bisect import bisect_left
from collections.abc import Iterator
from typing import NamedTuple

from raft_zmq.events import BecameLeader, LogTruncated
from raft_zmq.sentences import sentence
from raftlab import rules
from raftlab.checker.explaining.broken_rules import first_violation
from raftlab.checker.explaining.fault_words import faults_before, faults_of
from raftlab.checker.explaining.situations import CLIENT_SCENARIO, Situation, situations_of
from raftlab.checker.facts import Run
from raftlab.checker.node_logs.gaps import describe_gap
from raftlab.checker.times import seconds, to_unix_s, to_utc, unix_s, utc_offset_s, with_run_times, without_milliseconds
from raftlab.checker.verdict import Verdict, Violation
from raftlab.checker.words import capitalized, clock, counted, utc
from raftlab.report import quotes, reported_logs, server_story
from raftlab.report.logs import Table, side_by_side
from raftlab.report.picture import Picture, draw
from raftlab.report.quotes import Quote
from raftlab.report.timeline import Timeline, begin_s
from raftlab.report.waits import PROBE, describe_waits, idle_s_around, is_probe, waits_s

STORIES_MAX = 40  # the first and the last ones
CLAIMS_MAX = 16  # in a story
LEAD_IN_S = 2.0  # shown before a violation outside the lab's situations
AFTERMATH_S = 0.25  # shown after a violation
ELECTIONS_MAX = 3  # named in a story

_RAFTS_DUTY = "The guarantees of Figure 3 hold, and no acknowledged write is lost."

ABOUT_LOGS = {
    "Writes at an isolated leader",
    "Candidate with a conflicting log",
    "Repair of a diverged log",
    "Writes while a node is down",
    "Candidate with a shorter log",
}
# What follows from the checks of a run that has passed, where the situation's proof shows only the attempt
IF_PASSED = {
    "Writes at an isolated leader": "It acknowledged none of these writes.",
    "Candidate with a conflicting log": "The candidate did not win with that log.",
    "Read at a deposed leader": "It did not return the old value.",
    "Candidate with a shorter log": "The candidate did not win with that log.",
    "Two candidates in one term": "No node voted for both.",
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
    number: int = 0  # as in `raftlab log --situation`


def stories_of(run: Run, verdict: Verdict, timeline: Timeline, lesson: str = "") -> list[Story]:
    """`lesson` is what an experiment is meant to show."""
    evidence = _Evidence(run, verdict, timeline, lesson)
    found = situations_of(run)
    numbered = list(enumerate(found, start=1))
    del numbered[STORIES_MAX // 2 : -STORIES_MAX // 2]
    stories = [evidence.story(each)._replace(number=number) for number, each in numbered]

    reached = run.fault_scenario.reached if run.fault_scenario else []
    stories[:0] = [evidence.untimed_story(each.title, each.proof) for each in reached if not each.begin]
    if violation := first_violation(verdict):
        stories.insert(0, evidence.violation_story(violation, found if run.fault_scenario else []))
    return stories


def whole_story(run: Run, verdict: Verdict, timeline: Timeline) -> Story | None:
    """The first violation of a short experiment, or else all its faults as one story."""
    evidence = _Evidence(run, verdict, timeline, lesson="")
    if violation := first_violation(verdict):
        return evidence.violation_story(violation, [])

    faults = situations_of(run)[:STORIES_MAX]
    if not faults:
        return None
    action = " ".join(fault.action for fault in faults)
    return evidence.story(faults[0]._replace(end=max(fault.end for fault in faults), action=action))


class _Evidence:
    """A run's logs and operations, prepared for questions about a period."""

    def __init__(self, run: Run, verdict: Verdict, timeline: Timeline, lesson: str) -> None:
        self._run = run
        self._lesson = lesson
        self._verdict = verdict
        self._timeline = timeline
        self._begin_s = begin_s(verdict)
        self._to_utc = to_utc(run)
        self._offset_s, _ = utc_offset_s(run)
        self._faults = faults_of(run)

        operations = sorted(run.histories.operations, key=lambda operation: operation.call)
        self._requests = list(zip(operations, waits_s(operations), strict=True))

    def untimed_story(self, title: str, proof: str) -> Story:
        return Story(capitalized(title), "passed" if self._verdict.ok else "", "", "", self._sentence(proof))

    def story(self, situation: Situation) -> Story:
        return self._logged_story(situation) if situation.claims else self._scripted_story(situation)

    def _logged_story(self, situation: Situation) -> Story:
        """People remember what they did by the time of day, not by the seconds since the first log line."""
        begin, end = situation.begin, situation.end
        period = self._at(begin), min(self._at(end), self._timeline.end)
        claims = situation.claims[:CLAIMS_MAX]
        proofs = {line.place: line for claim in claims for line in claim.lines}
        lines = sorted(
            Quote(self._at(line.ts), line.node, sentence(line.raw), clock(line.ts)) for line in proofs.values()
        )

        broken = dict.fromkeys(found.rule for found in self._verdict.violations if begin <= found.ts <= end)
        outcome = [f"Failed: {', '.join(broken)}."] if broken else []
        outcome += [without_milliseconds(claim.text) for claim in claims]
        if omitted := situation.claims[CLAIMS_MAX:]:
            outcome.append(f"The timeline shows {counted(len(omitted), 'more step')}.")

        return Story(
            situation.title,
            result="failed" if broken else "passed" if self._verdict.ok else "",
            action="",
            duty=situation.duty or _RAFTS_DUTY,
            outcome=" ".join(outcome),
            period=period,
            picture=draw(self._timeline, period, lines, None, has_time_of_day=True),
            quotes=tuple(lines),
            gaps=self._gaps(begin, end),
        )

    def _scripted_story(self, situation: Situation) -> Story:
        begin = situation.begin
        end = max(begin, min(situation.end, utc(self._begin_s + self._timeline.end)))
        period = self._at(begin), self._at(end)
        proof = self._sentence(self._proof(situation))

        noticed = [found for found in self._verdict.violations if begin <= found.ts <= end]
        broken = [found for found in noticed if not situation.is_cut_short or found.rule_id in situation.tests]
        names = ", ".join(dict.fromkeys(found.rule for found in broken or noticed))
        deletions = [line for line in self._run.of(LogTruncated) if begin <= line.ts <= end]
        outcome = [
            f"{'Failed' if broken else 'Noticed in these seconds'}: {names}." if names else "",
            "The scenario stopped here." if situation.is_cut_short else proof,
            IF_PASSED.get(situation.title, "") if self._verdict.ok else "",
            self._deletion(deletions[0].node, deletions[0].event, proof) if deletions else "",
            self._end_of_contested_term(situation),
            *self._leaders(*period),
        ]

        lines = self._quotes(period, situation)
        is_about_logs = situation.title in ABOUT_LOGS or (deletions and situation.title not in quotes.BY_SITUATION)
        return Story(
            situation.title,
            result="failed" if broken else "passed" if self._verdict.ok else "",
            action=self._in_run_time(situation.action),
            duty=situation.duty or self._general_duty(),
            outcome=" ".join(filter(None, outcome)),
            period=period,
            picture=draw(self._timeline, period, lines, None),
            quotes=tuple(lines),
            logs=reported_logs.before_and_after(self._run, self._verdict, begin, end) if is_about_logs else (),
            clients=self._clients(begin, end) if self._run.fault_scenario else "",  # others may ask only one node
            gaps=self._in_run_time(self._gaps(begin, end)),
        )

    def violation_story(self, violation: Violation, found: list[Situation]) -> Story:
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
        lines = lines or self._quotes((begin, end), situation)

        simulated = side_by_side(self._run.simulated.logs if self._run.simulated else ())
        table = simulated or reported_logs.at_violation(self._run, self._verdict, violation)
        action = situation.action if situation else " ".join(faults_before(self._run, violation.ts))
        return story._replace(
            action=self._in_run_time(action),
            period=(begin, end),
            picture=draw(self._timeline, (begin, end), lines, at),
            quotes=tuple(lines),
            logs=(table,) if table else (),
            gaps=self._in_run_time(self._gaps(utc(self._begin_s + begin), utc(self._begin_s + end))),
        )

    def _proof(self, situation: Situation) -> str:
        if situation.title != CLIENT_SCENARIO:
            return situation.proof

        details = (check.detail for check in self._verdict.checks if check.rule_id == rules.CLIENT_SCENARIO.id)
        return next(details, "").removeprefix("passed, ")

    def _general_duty(self) -> str:
        claims = (check.claim for check in self._verdict.checks if check.rule_id != rules.EXPECTATION.id)
        return self._lesson or (_RAFTS_DUTY if self._run.logs else " ".join(claims))

    def _quotes(self, period: tuple[float, float], situation: Situation | None) -> list[Quote]:
        """Nodes do not log reads, so those that the lab sent to a single node come from the client's history."""
        if not self._run.logs:
            return server_story.tell(self._run, self._verdict, self._timeline, period).quotes

        lines = quotes.of_period(self._timeline, period, situation)
        for read, _ in self._requests:
            at = read.call / 1e9 + self._offset_s - self._begin_s
            if period[0] <= at <= period[1] and is_probe(read) and not read.is_write and self._run.fault_scenario:
                response = f"returned {read.output}" if read.result == "ok" else "did not serve it"
                text = f"was sent a read of {read.key}, and {response} (from the client's history)"
                lines.append(Quote(at, str(read.client).removeprefix(PROBE), text))
        return sorted(lines, key=lambda line: line.at)

    def _end_of_contested_term(self, situation: Situation) -> str:
        named = quotes.CONTESTED_TERM.search(situation.proof)
        if not (named and self._verdict.ok) or any(line.term == int(named[1]) for line in self._run.of(BecameLeader)):
            return ""
        return f"A vote counts once it arrives. Neither had a majority in time, so term {named[1]} had no leader."

    def _deletion(self, node: str, deleted: LogTruncated, proof: str) -> str:
        first, last = deleted.first_index, deleted.last_index
        entries = f"entry {first}" if first == last else f"entries {first} to {last}"
        told = "" if f"{node} deleted" in proof else f"{node} deleted its {entries}. "
        if not self._verdict.ok:
            return f"{told}Its commit index was {deleted.commit_index}."
        reason = "A later leader has every committed entry (§5.4), so what conflicts with its log was never committed."
        return f"{told}That was safe. {reason}"

    def _leaders(self, begin: float, end: float) -> Iterator[str]:
        if not self._run.logs:
            yield from server_story.tell(self._run, self._verdict, self._timeline, (begin, end)).sentences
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
            yield f"The events show {'' if won else 'no election won, and '}no leader at the end."

    def _leader_at(self, at: float) -> tuple[int, str] | None:
        """The term and the name of the newest leader. An isolated node may still lead an older term."""
        states = {lane.name: lane.state_at(at) for lane in self._timeline.nodes}
        unknown = {node for node, state in states.items() if state.role == "unknown"}  # only its followers can tell
        named = (state for state in states.values() if state.role == "leader" or state.leader in unknown)
        return max(((state.term, state.leader) for state in named), default=None)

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
        return " ".join(sentences)

    def _sentence(self, text: str) -> str:
        begins_with_node = text.startswith(tuple(lane.name for lane in self._timeline.nodes))
        return f"{text if begins_with_node else capitalized(text)}." if text else ""

    def _in_run_time(self, text: str) -> str:
        return with_run_times(text, utc(self._begin_s + self._timeline.zero), 0.0)

    def _at(self, ts: str) -> float:
        return to_unix_s(ts) - self._begin_s

    def _requests_before(self, ts: str) -> int:
        return bisect_left(self._requests, ts, key=lambda request: self._to_utc(request[0].call))
