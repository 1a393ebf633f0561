"""The run of the lab by situation: what the lab did, what Raft had to do, what happened, and what clients saw."""

from bisect import bisect_left
from collections.abc import Iterator
from typing import NamedTuple

from raft_zmq.events import BecameLeader
from raftlab import rules
from raftlab.checker.explaining.fault_words import describe, faults_of
from raftlab.checker.facts import FaultScenario, Reached, Run
from raftlab.checker.times import seconds, to_unix_s, to_utc, unix_s, utc_offset_s, with_run_times
from raftlab.checker.verdict import Verdict
from raftlab.checker.words import capitalized, utc
from raftlab.report.states import NodeState, states_of
from raftlab.report.waits import describe_waits, idle_s_around, longest_wait, waits_s


class Story(NamedTuple):
    """A situation with its outcome. `broken` names the checks that failed in it.

    `period` is its begin and end on the report's time axis. Runs of 0.4.0 have none, and record only the proof.
    """

    situation: Reached
    period: tuple[float, float] | None
    happened: list[str]
    broken: list[str]
    waits: list[str]
    longest_wait: str = ""


def stories_of(run: Run, verdict: Verdict, zero_s: float) -> list[Story]:
    """The situations in chronological order; none without a fault scenario. The Unix time `zero_s` is shown as 0 s."""
    scenario = run.fault_scenario
    if scenario is None:
        return []

    evidence = _Evidence(run, verdict, zero_s)
    situations = [*scenario.reached, *filter(None, [scenario.stopped_in]), *evidence.client_scenario(scenario)]
    return [evidence.story(situation) for situation in situations]


class _Evidence:
    """A run's logs and operations, prepared for questions about a period."""

    def __init__(self, run: Run, verdict: Verdict, zero_s: float) -> None:
        self._run = run
        self._verdict = verdict
        self._zero_s = zero_s
        self._to_utc = to_utc(run)
        self._offset_s, _ = utc_offset_s(run)
        self._faults = faults_of(run)
        self._states = {log.node: states_of(log, self._faults, zero_s) for log in run.logs}

        operations = sorted(run.histories.operations, key=lambda operation: operation.call)
        self._requests = list(zip(operations, waits_s(operations), strict=True))

    def story(self, situation: Reached) -> Story:
        if not situation.begin:
            return Story(situation, None, [self._proof(situation)], [], [])

        begin, end = (to_unix_s(ts) - self._zero_s for ts in (situation.begin, situation.end))
        happened = [self._proof(situation), " ".join(self._leaders(begin, end)), self._commits(begin, end)]
        broken = [found.rule for found in self._verdict.violations if situation.begin <= found.ts <= situation.end]
        requests = self._requests[self._requests_before(situation.begin) : self._requests_before(situation.end)]
        return Story(
            situation,
            period=(begin, end),
            happened=list(filter(None, happened)),
            broken=list(dict.fromkeys(broken)),
            waits=describe_waits(requests, self._idle_s(situation)),
            longest_wait=longest_wait(requests),
        )

    def client_scenario(self, scenario: FaultScenario) -> Iterator[Reached]:
        """The client runs after the fault scenario, and kills a leader too. It records no situation."""
        check = next((check for check in self._verdict.checks if check.rule_id == rules.CLIENT_SCENARIO.id), None)
        later = [operation for operation, _ in self._requests[self._requests_before(scenario.end) :]]
        if not (check and later and any(situation.begin for situation in scenario.reached)):
            return

        begin = self._to_utc(later[0].call)
        end = self._to_utc(max(operation.return_ or operation.call for operation in later))
        faults = " ".join(describe(fault) for fault in self._faults if begin <= fault.ts <= end)
        action = with_run_times(f"Ran the steps in the client log. {faults}", utc(self._zero_s), 0.0)
        duty = "Every step gets the response that the client expects."
        yield Reached("the client's scenario", check.detail, (), begin, end, action.strip(), duty)

    def _idle_s(self, situation: Reached) -> float:
        """How much of the outage around an election the clients may have missed."""
        until_end = self._requests[: self._requests_before(situation.end)]
        won = (line for line in self._run.of(BecameLeader) if situation.begin < line.ts <= situation.end)
        return max((idle_s_around(unix_s(line) - self._offset_s, until_end) for line in won), default=0.0)

    def _proof(self, situation: Reached) -> str:
        if not situation.proof:
            return "The scenario stopped here."
        starts_with_node = situation.proof.startswith(tuple(self._states))
        return f"{situation.proof if starts_with_node else capitalized(situation.proof)}."

    def _leaders(self, begin: float, end: float) -> Iterator[str]:
        before = self._leader_at(begin)
        elections = [(unix_s(line) - self._zero_s, line.node, line.term) for line in self._run.of(BecameLeader)]
        won = sorted(election for election in elections if begin < election[0] <= end)
        after = self._leader_at(end)
        if before and after == before and not won:
            yield f"{before[1]} led term {before[0]} throughout."
            return

        yield f"{before[1]} led term {before[0]} at first." if before else "The logs show no leader at first."
        for at, node, term in won:
            yield f"{node} won term {term} at {seconds(at)}."
        if not after:
            yield "The logs show no leader at the end."

    def _leader_at(self, at: float) -> tuple[int, str] | None:
        """The term and the name of the newest leader. An isolated node may still lead an older term."""
        states = {node: _state_at(states, at) for node, states in self._states.items()}
        return max(((state.term, node) for node, state in states.items() if state.role == "leader"), default=None)

    def _commits(self, begin: float, end: float) -> str:
        before, after = self._applied_by(begin), self._applied_by(end)
        return f"The highest logged commit rose from entry {before} to {after}." if after > before else ""

    def _applied_by(self, at: float) -> int:
        return max((state.applied for states in self._states.values() for state in states if state.at <= at), default=0)

    def _requests_before(self, ts: str) -> int:
        return bisect_left(self._requests, ts, key=lambda request: self._to_utc(request[0].call))


def _state_at(states: list[NodeState], at: float) -> NodeState:
    return next((state for state in reversed(states) if state.at <= at), NodeState())
