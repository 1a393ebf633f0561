"""A run as a list of short stories: its first violation or its final outage, and then its situations.

A story's sentences, quotes and picture all come from the claims that the checker makes about its period.
"""

from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from raft_zmq.events import LogTruncated
from raftlab.base import rules
from raftlab.verdict.explaining import outcomes
from raftlab.verdict.explaining.answers.scene import CheckedRun, Scene
from raftlab.verdict.explaining.broken_rules import first_violation
from raftlab.verdict.explaining.episodes.episode import Statement
from raftlab.verdict.explaining.fault_words import faults_before
from raftlab.verdict.explaining.situations import Chapter, situations_of
from raftlab.verdict.facts import Run
from raftlab.verdict.inferences.gaps import describe_gap
from raftlab.verdict.inferences.last_words import last_words
from raftlab.verdict.parsers.node_events import has
from raftlab.verdict.report import reported_logs, server_story
from raftlab.verdict.report.experiment import Tried
from raftlab.verdict.report.logs import Table, side_by_side
from raftlab.verdict.report.picture import Picture, draw
from raftlab.verdict.report.quotes import Quote, quotes_of
from raftlab.verdict.report.requests import notable_requests
from raftlab.verdict.report.timeline import Timeline, begin_s
from raftlab.verdict.times import to_unix_s, unix_s, with_run_times, without_milliseconds
from raftlab.verdict.verdict import Ending, Verdict, Violation, outage
from raftlab.verdict.words import capitalized, clock, counted, utc

STORIES_MAX = 40  # the first and the last ones
CLAIMS_MAX = 14  # in a story that the lab did not cause, and that thus has no question
LEAD_IN_S = 2.0  # shown before the first evidence, at most
AFTERMATH_S = 0.25  # shown after the last evidence

_RAFTS_DUTY = "The guarantees of Figure 3 hold, and no acknowledged write is lost."
_OUTAGE_DUTY = "Commit nothing without a majority (§5.3). Whether the writes survive is unknown until it is back."

ABOUT_LOGS = {
    "Writes at an isolated leader",
    "Candidate with a conflicting log",
    "Repair of a diverged log",
    "Writes while a node is down",
    "Candidate with a shorter log",
}

Period = tuple[float, float]


class Story(NamedTuple):
    """What the lab did, what the nodes had to do, and what they did. `result` is "" if it cannot be told.

    `period` is on the timeline's axis. Violations in the safety tests, and situations of 0.4.0, have none.
    """

    title: str
    result: str
    action: str
    duty: str
    outcome: str
    period: Period | None = None
    picture: Picture | None = None
    quotes: tuple[Quote, ...] = ()
    logs: tuple[Table, ...] = ()
    gaps: str = ""
    violation: Violation | None = None
    number: int = 0  # as in `raftlab log --situation`
    relevance: float = 0.0  # up to 1; the report opens on the first story with the highest


def stories_of(run: Run, verdict: Verdict, timeline: Timeline, tried: Tried) -> list[Story]:
    """Tell the run's situations in their order, after its first violation or its final outage."""
    narrator = _Narrator(run, verdict, timeline, tried)
    found = situations_of(run)
    numbered = list(enumerate(found, start=1))
    del numbered[STORIES_MAX // 2 : -STORIES_MAX // 2]
    stories = [narrator.story(each)._replace(number=number) for number, each in numbered]

    reached = run.fault_scenario.reached if run.fault_scenario else []
    stories[:0] = [narrator.untimed_story(each.title, each.proof) for each in reached if not each.begin]
    if violation := first_violation(verdict):
        stories.insert(0, narrator.violation_story(violation, found if run.fault_scenario else []))
    elif down := outage(verdict):
        stories.insert(0, narrator.outage_story(down))
    return stories


def whole_story(run: Run, verdict: Verdict, timeline: Timeline) -> Story | None:
    """The first violation of a short experiment, or else all its faults as one story."""
    narrator = _Narrator(run, verdict, timeline, Tried())
    if violation := first_violation(verdict):
        return narrator.violation_story(violation, [])

    faults = situations_of(run)[:STORIES_MAX]
    if not faults:
        return None
    action = " ".join(fault.action for fault in faults)
    return narrator.story(faults[0]._replace(end=max(fault.end for fault in faults), action=action, fault=None))


class _Narrator:
    """Turns the claims about a run's periods into stories."""

    def __init__(self, run: Run, verdict: Verdict, timeline: Timeline, tried: Tried) -> None:
        self._run = run
        self._tried = tried
        self._verdict = verdict
        self._timeline = timeline
        self._begin_s = begin_s(verdict)
        self._record = CheckedRun(run, verdict)
        self._requests = notable_requests(run, timeline, self._begin_s)

    def untimed_story(self, title: str, proof: str) -> Story:
        return Story(capitalized(title), "passed" if self._verdict.ok else "", "", "", self._sentence(proof))

    def story(self, chapter: Chapter) -> Story:
        end = max(chapter.begin, min(chapter.end, self._ts(self._timeline.end)))
        chapter = chapter._replace(end=end)

        noticed = [found for found in self._verdict.violations if chapter.begin <= found.ts <= end]
        broken = [found for found in noticed if not chapter.is_cut_short or found.rule_id in chapter.tests]
        story = Story(
            chapter.title,
            result="failed" if broken else "passed" if self._verdict.ok else "",
            action=self._in_run_time(chapter.action),
            duty=chapter.duty or self._general_duty(),
            outcome="",
            period=self._period(chapter),
        )

        failure = list(self._failure(broken or noticed, "Failed" if broken else "Noticed in these seconds"))
        tell = self._scripted if chapter.is_scripted else self._unscripted
        return tell(story, chapter, failure)

    def _unscripted(self, story: Story, chapter: Chapter, failure: list[Statement]) -> Story:
        """Complete the story of a chapter that the lab did not cause, using times of day.

        People remember what they did by the time of day, not by the seconds since the first log line.
        """
        outcome, quotes = self._told([*failure, *chapter.claims], without_milliseconds)
        quotes = [quote._replace(clock=clock(self._ts(quote.at))) for quote in quotes]
        return story._replace(
            outcome=outcome,
            picture=draw(self._timeline, self._period(chapter), quotes, None, self._requests, has_time_of_day=True),
            quotes=tuple(quotes),
            gaps=self._gaps(chapter.begin, chapter.end),
        )

    def _scripted(self, story: Story, chapter: Chapter, failure: list[Statement]) -> Story:
        begin, end = chapter.begin, chapter.end
        scene = Scene(self._record, chapter)
        stopped = [Statement(end, "The scenario stopped here.", ())] if chapter.is_cut_short else []
        claims = [*(failure or self._answer(scene)), *stopped]
        outcome, quotes = self._told(claims, self._in_run_time)
        shown = self._around(claims, quotes, self._period(chapter))
        if not self._run.logs:
            shown = self._period(chapter)
            account = server_story.tell(self._run, self._verdict, self._timeline, shown)
            outcome = " ".join([outcome, *account.sentences]).strip()
            quotes = sorted([*quotes, *account.quotes], key=lambda quote: quote.at)

        return story._replace(
            outcome=outcome,
            picture=draw(self._timeline, shown, quotes, None, self._requests),
            quotes=tuple(quotes),
            logs=self._logs(chapter, claims),
            gaps=self._in_run_time(self._gaps(begin, end)),
            relevance=outcomes.relevance(scene, self._tried.name),
        )

    def violation_story(self, violation: Violation, found: list[Chapter]) -> Story:
        """Build the story of the first violation. Its text, picture and lines are all about that violation."""
        what = self._in_run_time(violation.what)
        story = Story(f"First violation: {violation.rule}", "failed", "", violation.claim, what)
        story = story._replace(violation=violation, relevance=1.0)
        if not violation.ts:
            return story

        at = self._at(violation.ts)
        action = " ".join(faults_before(self._run, violation.ts))
        lead_in = Chapter("", self._ts(max(at - LEAD_IN_S, 0)), violation.ts, action)
        chapter = next((each for each in found if each.begin <= violation.ts <= each.end), lead_in)

        quotes = self._quotes_of_violation(violation, chapter)
        times = [at, *(quote.at for quote in quotes)]
        begin = min(self._at(chapter.begin), *times)
        end = max(*times, min(max(times) + AFTERMATH_S, self._timeline.end))

        states = {lane.name: lane.state_at(at) for lane in self._timeline.nodes}
        simulated = side_by_side(self._run.simulated.logs if self._run.simulated else (), states)
        table = simulated or reported_logs.at_violation(self._run, self._verdict, violation)
        return story._replace(
            action=self._in_run_time(chapter.action),
            period=(begin, end),
            picture=draw(self._timeline, (begin, end), quotes, at, self._requests),
            quotes=tuple(quotes),
            logs=(table,) if table else (),
            gaps=self._in_run_time(self._gaps(self._ts(begin), self._ts(end))),
        )

    def outage_story(self, ending: Ending) -> Story:
        """Build the story of the final outage, which shows the seconds in which the nodes lost their last leader."""
        story = Story("The cluster does not work", "inconclusive", "", _OUTAGE_DUTY, ending.summary)
        story = story._replace(relevance=1.0)
        signs = (word.last_sign for word in last_words(self._run).values())
        lines = tuple(line for line in signs if line and unix_s(line) >= self._begin_s)
        if not lines:
            return story

        at = max(map(unix_s, lines)) - self._begin_s
        begin, end = self._ts(max(at - LEAD_IN_S, 0)), self._ts(min(at + LEAD_IN_S, self._timeline.end))
        shown = Statement(ending.ts, ending.summary, tuple(line for line in lines if line.ts >= begin))
        chapter = Chapter(story.title, begin, end, "", claims=(shown,))
        return self._unscripted(story._replace(period=self._period(chapter)), chapter, [])

    def _quotes_of_violation(self, violation: Violation, chapter: Chapter) -> list[Quote]:
        """Quote a violation's evidence. If no node has logged it, also that of the situation in which it occurred."""
        own = outcomes.of_violation(self._record, violation)
        context = [] if own.lines else [*chapter.claims, *self._answer(Scene(self._record, chapter))]
        _, quotes = self._told([own, *context], self._in_run_time)
        if not self._run.logs:
            quotes += server_story.tell(self._run, self._verdict, self._timeline, self._period(chapter)).quotes
        return sorted(quotes, key=lambda quote: quote.at)

    # -- claims --------------------------------------------------------------------------------------------------------

    def _failure(self, violations: Sequence[Violation], heading: str) -> Iterator[Statement]:
        if violations:
            names = ", ".join(dict.fromkeys(found.rule for found in violations))
            first = outcomes.of_violation(self._record, violations[0])
            yield first._replace(text=f"{heading}: {names}. {first.text}")

    def _answer(self, scene: Scene) -> list[Statement]:
        return outcomes.answer(scene, self._tried.name or scene.chapter.title) if self._run.logs else []

    def _told(self, claims: Sequence[Statement], with_times: Callable[[str], str]) -> tuple[str, list[Quote]]:
        shown, omitted = claims[:CLAIMS_MAX], claims[CLAIMS_MAX:]
        sentences = [with_times(self._sentence(claim.text)) for claim in shown]
        if omitted:
            sentences.append(f"The timeline shows {counted(len(omitted), 'more step')}.")

        quotes = [quote._replace(text=with_times(quote.text)) for quote in quotes_of(shown, self._begin_s)]
        return " ".join(sentences), quotes

    def _sentence(self, text: str) -> str:
        begins_with_node = text.startswith(tuple(lane.name for lane in self._timeline.nodes))
        return text if text.endswith(".") else f"{text if begins_with_node else capitalized(text)}."

    # -- the other parts of a story ------------------------------------------------------------------------------------

    def _general_duty(self) -> str:
        """Return the experiment's lesson, or the checks for a system under test, which need not work as Raft does."""
        claims = (check.claim for check in self._verdict.checks if check.rule_id != rules.EXPECTATION.id)
        return self._tried.lesson or _RAFTS_DUTY if self._run.logs else " ".join(claims)

    def _logs(self, chapter: Chapter, claims: Sequence[Statement]) -> tuple[Table, ...]:
        """Draw the Raft logs before and after what the story tells, if it is about them."""
        for claim in claims:
            if claim.logs_until:
                return reported_logs.before_and_after(self._run, self._verdict, claim.ts, claim.logs_until)

        has_deletion = any(has(line, LogTruncated) for claim in claims for line in claim.lines)
        is_about_logs = chapter.title in ABOUT_LOGS if self._run.fault_scenario else has_deletion
        if not is_about_logs:
            return ()
        return reported_logs.before_and_after(self._run, self._verdict, chapter.begin, chapter.end)

    def _gaps(self, begin: str, end: str) -> str:
        return " ".join(
            f"The state of {node.node} is unknown: {describe_gap(gap)}."
            for node in self._verdict.coverage.nodes
            for gap in node.gaps
            if gap.begin < end and (not gap.end or begin < gap.end)
        )

    # -- times ---------------------------------------------------------------------------------------------------------

    def _period(self, chapter: Chapter) -> Period:
        return self._at(chapter.begin), self._at(chapter.end)

    def _around(self, claims: Sequence[Statement], quotes: Sequence[Quote], period: Period) -> Period:
        """Return the seconds that the claims are about. They end with the evidence, even after the period."""
        begin, end = period
        times = [*(self._at(claim.ts) for claim in claims), *(quote.at for quote in quotes)]
        last = max((at for at in times if at > begin), default=end)
        return max(begin, min(times, default=begin) - LEAD_IN_S), max(last, min(last + AFTERMATH_S, end))

    def _in_run_time(self, text: str) -> str:
        return with_run_times(text, self._ts(self._timeline.zero), 0.0)

    def _at(self, ts: str) -> float:
        return to_unix_s(ts) - self._begin_s

    def _ts(self, at: float) -> str:
        return utc(self._begin_s + at)
