"""The situations of a run. The report and `raftlab log` both take their numbers, titles and times from here."""

import json
from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import NamedTuple

import msgspec

from raft_zmq.events import Event
from raftlab.base.history import Operation
from raftlab.verdict.explaining.episodes.chronicle import chronicle
from raftlab.verdict.explaining.episodes.episode import Episode, Statement
from raftlab.verdict.explaining.episodes.restarts import ALL_NODES_STOP
from raftlab.verdict.explaining.episodes.writes import last_agreement, recorded_writes
from raftlab.verdict.explaining.fault_words import describe, fault_label, faults_of
from raftlab.verdict.facts import Fault, FaultScenario, Reached, Run
from raftlab.verdict.parsers.node_events import Line, decode_line
from raftlab.verdict.times import to_unix_s, to_utc
from raftlab.verdict.words import capitalized, counted, utc

NEVER = "9999"  # sorts after every timestamp
RECOVERY_S = 1.0  # belongs to a fault, because the nodes react to its end too
LAST_LINE_S = 0.001  # a period does not include its end
CLIENT_SCENARIO = "The client's scenario"
WITHOUT_FAULTS = "Without faults"


class Chapter(NamedTuple):
    """A part of a run that has its own story: a situation, a fault or an episode. Users see each as "Situation N".

    It lasts from `begin` to `end`, which can be NEVER. Most other fields are those of `Reached`.
    Its `claims` prove that it occurred. Unless it `is_scripted`, the lab did not cause it, and they tell all of it.
    """

    title: str
    begin: str
    end: str
    action: str
    duty: str = ""
    tests: tuple[str, ...] = ()
    is_cut_short: bool = False
    claims: tuple[Statement, ...] = ()
    is_scripted: bool = True
    fault: Fault | None = None  # of an experiment


def zero_ts(run: Run) -> str:
    """The time that is shown as 0 s; "" if that is the run's first line."""
    scenario_begin = run.fault_scenario.begin if run.fault_scenario else ""  # the logs may begin in an earlier run
    return run.zero_ts or scenario_begin or (run.period.begin if run.period else "")


def situations_of(run: Run) -> list[Chapter]:
    """Return a run's situations: those of the lab, one for each fault of an experiment, or else what the logs show.

    Numbers begin at 1.

    Runs of 0.4.0 and earlier did not record the times of the lab's situations.
    """
    faults = faults_of(run)
    if run.fault_scenario and (found := list(_of_the_lab(run, run.fault_scenario))):
        later = [found[-1], *_after_the_lab(run, run.fault_scenario, found[-1])]
        return [*found[:-1], *sorted(later, key=lambda chapter: chapter.begin)]
    if run.logs and not run.is_scripted:
        return _of_the_logs(run)

    operations = run.histories.operations
    if operations and not run.faults:
        begin, end = _span(run, operations)
        if all(fault.ts > end for fault in faults):  # the logs also show how the lab stopped the nodes afterward
            action = f"Clients sent {counted(len(operations), 'request')}."
            return [Chapter(WITHOUT_FAULTS, begin, end, action, claims=tuple(last_agreement(run)))]
    return [_of_fault(fault) for fault in faults]


def recovered_ts(fault: Fault) -> str:
    return utc(to_unix_s(fault.end_ts) + RECOVERY_S) if fault.end_ts else NEVER


def _of_the_lab(run: Run, scenario: FaultScenario) -> Iterator[Chapter]:
    timed = [found for found in scenario.reached if found.begin]
    for found in timed:
        proof = Statement(found.begin, found.proof, _recorded_lines(found), found.notes)
        title = capitalized(found.title)
        yield Chapter(title, found.begin, found.end, found.action, found.duty, found.tests, claims=(proof,))

    if (last := scenario.stopped_in) and last.begin:  # the lab may not have done all that it had planned
        title, end = capitalized(last.title), last.end or NEVER
        yield Chapter(
            title, last.begin, end, "Began to set up this situation.", last.duty, last.tests, is_cut_short=True
        )

    # The client runs afterwards, and kills a leader too. It records no situation.
    in_utc = to_utc(run)
    later = [operation for operation in run.histories.operations if in_utc(operation.call) >= scenario.end]
    if timed and later and run.client is not None:
        begin, end = _span(run, later)
        action = "Ran the steps in the client log."
        yield Chapter(CLIENT_SCENARIO, begin, end, action, "Every step gets the response that the client expects.")


def _recorded_lines(found: Reached) -> tuple[Line[Event], ...]:
    """Decode the log lines that the lab saved as proof of a situation.

    They stay evidence even if the collected logs have lost them.
    """
    lines = []
    for fields in found.lines:
        with suppress(msgspec.ValidationError):
            lines.append(decode_line(json.dumps(fields)))
    return tuple(filter(None, lines))


def _after_the_lab(run: Run, scenario: FaultScenario, last: Chapter) -> list[Chapter]:
    """What somebody did with the cluster later. An upgrade replaces the client, whose scenario can thus come last."""
    later = chronicle(run, since=scenario.end or NEVER, recorded=(last.begin, last.end))
    if run.repeat and later and later[-1].title == ALL_NODES_STOP:  # the end of a local run
        later.pop()
    return [_of_episode(found) for found in later if not last.begin <= found.begin <= last.end]


def _of_the_logs(run: Run) -> list[Chapter]:
    client = recorded_writes(run)
    episodes = [client, *chronicle(run, recorded=(client.begin, client.end))] if client else chronicle(run)
    return sorted(map(_of_episode, episodes), key=lambda chapter: chapter.begin)


def _of_episode(episode: Episode) -> Chapter:
    end = utc(to_unix_s(episode.end) + LAST_LINE_S)
    return Chapter(episode.title, episode.begin, end, "", episode.duty, claims=episode.claims, is_scripted=False)


def _of_fault(fault: Fault) -> Chapter:
    effect = f" Effect: {fault.effect}." if fault.effect else ""
    return Chapter(
        capitalized(fault_label(fault)), fault.ts, recovered_ts(fault), describe(fault) + effect, fault=fault
    )


def _span(run: Run, operations: Sequence[Operation]) -> tuple[str, str]:
    in_utc = to_utc(run)
    begin_ns = min(operation.call for operation in operations)
    end_ns = max(operation.return_ or operation.call for operation in operations)
    return in_utc(begin_ns), in_utc(end_ns)
