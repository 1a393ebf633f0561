"""The situations of a run. The report and `raftlab log` both take their numbers, titles and times from here."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from raftlab.actions import action_named
from raftlab.checker.explaining.fault_words import describe, faults_of
from raftlab.checker.facts import Fault, FaultScenario, Run
from raftlab.checker.times import to_unix_s, to_utc
from raftlab.checker.words import capitalized, counted, utc
from raftlab.history import Operation

NEVER = "9999"  # sorts after every timestamp
RECOVERY_S = 1.0  # belongs to a fault, because the nodes react to its end too
CLIENT_SCENARIO = "The client's scenario"
WITHOUT_FAULTS = "Without faults"


class Situation(NamedTuple):
    """A period from `begin` to `end`, which can be NEVER. The other fields are those of `Reached`."""

    title: str
    begin: str
    end: str
    action: str
    duty: str = ""
    proof: str = ""
    tests: tuple[str, ...] = ()
    is_cut_short: bool = False


def zero_ts(run: Run) -> str:
    """The time that is shown as 0 s; "" if that is the run's first line."""
    scenario_begin = run.fault_scenario.begin if run.fault_scenario else ""  # the logs may begin in an earlier run
    return run.zero_ts or scenario_begin or (run.period.begin if run.period else "")


def situations_of(run: Run) -> list[Situation]:
    """Those of the lab, or else one for each fault. They are numbered from 1.

    Runs of 0.4.0 and earlier did not record the times of the lab's situations.
    """
    faults = faults_of(run)
    if run.fault_scenario and (found := list(_of_the_lab(run, run.fault_scenario, faults))):
        return found

    operations = run.histories.operations
    if operations and not faults:
        action = f"Clients sent {counted(len(operations), 'request')}."
        return [Situation(WITHOUT_FAULTS, *_span(run, operations), action)]
    return [_of_fault(fault) for fault in faults]


def fault_label(fault: Fault) -> str:
    """A few words, such as "partition raft-1 from raft-2"."""
    label = f"{fault.action.replace('_', ' ')} {', '.join(fault.nodes)}".strip()
    if not action_named(fault.action).cuts_links:
        return label

    peers = f" from {', '.join(fault.peers)}" if fault.peers else ""
    one_way = {"to": " (incoming)", "from": " (outgoing)"}
    return label + peers + one_way.get(fault.direction, "")


def _of_the_lab(run: Run, scenario: FaultScenario, faults: Sequence[Fault]) -> Iterator[Situation]:
    def with_faults(action: str, begin: str, end: str) -> str:
        return " ".join([action, *(describe(fault) for fault in faults if begin <= fault.ts <= end)])

    timed = [found for found in scenario.reached if found.begin]
    for found in timed:
        title = capitalized(found.title)
        yield Situation(title, found.begin, found.end, found.action, found.duty, found.proof, found.tests)

    if (last := scenario.stopped_in) and last.begin:  # the lab may not have done all that it had planned
        end = last.end or NEVER
        action = with_faults("Began to set up this situation.", last.begin, end)
        yield Situation(capitalized(last.title), last.begin, end, action, last.duty, "", last.tests, is_cut_short=True)

    # The client runs afterwards, and kills a leader too. It records no situation.
    in_utc = to_utc(run)
    later = [operation for operation in run.histories.operations if in_utc(operation.call) >= scenario.end]
    if timed and later and run.client is not None:
        begin, end = _span(run, later)
        action = with_faults("Ran the steps in the client log.", begin, end)
        yield Situation(CLIENT_SCENARIO, begin, end, action, "Every step gets the response that the client expects.")


def _of_fault(fault: Fault) -> Situation:
    end = utc(to_unix_s(fault.end_ts) + RECOVERY_S) if fault.end_ts else NEVER
    effect = f" Effect: {fault.effect}." if fault.effect else ""
    return Situation(capitalized(fault_label(fault)), fault.ts, end, describe(fault) + effect)


def _span(run: Run, operations: Sequence[Operation]) -> tuple[str, str]:
    in_utc = to_utc(run)
    begin_ns = min(operation.call for operation in operations)
    end_ns = max(operation.return_ or operation.call for operation in operations)
    return in_utc(begin_ns), in_utc(end_ns)
