"""The operations of which the scenario consists: inject a fault, write, and wait for a situation."""

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from statistics import median
from typing import Any

from msgspec.structs import replace

from raft_zmq.node.process_faults import RESPONSE_S
from raft_zmq.wire.client_messages import NodeStatus
from raftlab.base import rules
from raftlab.base.actions import ActionName
from raftlab.base.rules import Rule
from raftlab.experiments.fault_scenario import proofs
from raftlab.experiments.fault_scenario.clusters import LabCluster
from raftlab.experiments.fault_scenario.situations import LabSituation
from raftlab.experiments.fault_scenario.stall import Statuses, find_stall
from raftlab.experiments.fault_scenario.watch import BrokenError, LogWatch
from raftlab.experiments.judging.situations import Observations, proof
from raftlab.experiments.our_nodes.raft_nodes import leader_of
from raftlab.experiments.plan.experiment_format import Step, seconds
from raftlab.experiments.plan.targets import TargetedFault, links
from raftlab.verdict.facts import FaultScenario, Note, Reached
from raftlab.verdict.verdict import Violation, of
from raftlab.verdict.words import listed, utc

POLL_S = 0.1
LOGS_S = 3.0  # pause between reading the logs during a recovery, from which their checks would take CPU time
SITUATION_S = 5.0  # minimum timeout for a situation
SITUATION_ELECTIONS = 10  # the same in election timeouts
ELECTION_TIMEOUT_S_MAX = 5.0  # assumed until the logs show the nodes' own
RECOVERY_S = 60.0  # timeout for what a correct cluster always does; DNS may keep a deleted pod's address for 30 s
STALL_ELECTIONS_MIN = 20  # in election timeouts; a correct Raft may need several rounds
RESTART_S = 300.0  # a new pod may have to wait for its volume and its image


class MissedError(Exception):
    """A situation did not occur, as can happen with a correct cluster. Another attempt may reach it."""


class _NotYetError(Exception):
    """The cluster has not yet done what every correct one does."""


class _TimedOutError(BrokenError):
    """The cluster did not do it in time."""


class ScenarioDriver:
    """Acts on the cluster, and records the outcome in `scenario`.

    `slowdown` grows with each attempt of a phase, for slow machines. `election_timeout_s` is the median of those that
    the logs have shown so far.
    """

    def __init__(self, cluster: LabCluster, scenario: FaultScenario, say: Callable[[Reached], None]) -> None:
        self.cluster = cluster
        self.control = cluster.control
        self.nodes = cluster.node_ids()
        self.scenario = scenario
        self.slowdown = 1
        self.election_timeout_s = ELECTION_TIMEOUT_S_MAX
        self.watch = LogWatch(cluster, scenario)
        self._before_stop: proofs.Positions = {}  # before the latest fault that ended processes
        self._say = say
        self._situation: Reached | None = None  # the one that the lab is causing or has just reached

    def others(self, *nodes: str) -> list[str]:
        return [node for node in self.nodes if node not in nodes]

    def minority_with(self, leader: str) -> list[str]:
        """The largest group without which the others still have a majority."""
        return [leader, *self.others(leader)][: (len(self.nodes) - 1) // 2]

    def no_majority_with(self, leader: str) -> list[str]:
        """The largest group that cannot commit anything. With an even number of nodes, it has half of them."""
        return [leader, *self.others(leader)][: len(self.nodes) // 2]

    @property
    def _situation_s(self) -> float:
        return max(SITUATION_S, SITUATION_ELECTIONS * self.election_timeout_s) * self.slowdown

    # -- faults --------------------------------------------------------------------------------------------------------

    def inject(
        self, action: ActionName, nodes: Sequence[str], peers: Sequence[str] = (), **options: Any
    ) -> TargetedFault:
        """Start a step on these nodes, and wait until it acts. `options` are the other fields of the step.

        A partition separates the nodes from their `peers`, by default from all other nodes.
        """
        step = Step(action=action, target=self._target(nodes), **options)
        fault = TargetedFault(step, tuple(nodes), links(step, nodes, peers or self.nodes), at_s=self.cluster.now_s())
        if step.kind.ends_process:
            self._before_stop = self.watch.positions

        self.cluster.begin(fault)
        if fault.effect.state == "skipped":
            raise MissedError(f"{action} had no effect: {fault.effect.what}")

        response_s = RESPONSE_S if step.kind.stops else 0.0  # a node responds before it stops
        self.cluster.wait_until(fault.acted_s[0] + response_s)
        return fault

    def _target(self, nodes: Sequence[str]) -> str:
        return "all" if len(nodes) == len(self.nodes) else ",".join(nodes)

    def hold(self, action: ActionName, nodes: Sequence[str], **options: Any) -> TargetedFault:
        """Start a fault that lasts until `end`. If the lab is killed, the nodes clear it after its duration."""
        duration_s = RECOVERY_S + self._situation_s
        return self.inject(action, nodes, duration=f"{duration_s:g}s", until="the scenario ends it", **options)

    def end(self, *faults: TargetedFault) -> None:
        for fault in faults:
            self.cluster.end(fault)

    def wait_for_restart(self, fault: TargetedFault) -> proofs.Proof:
        """End a fault that has stopped processes. Returns the proof that they have restarted."""
        self.cluster.wait_until(fault.at_s + seconds(fault.step.duration))
        self.end(fault)

        try:
            fault.end_s = self._insist("The nodes did not restart", lambda: self._restarted_s(fault), RESTART_S)
        except BrokenError:
            fault.end_s = self.cluster.now_s()
            raise

        positions = self._before_stop
        starts = self.wait_for("no restart was logged", lambda: proofs.restarts(self.logs(), fault.nodes, positions))
        entries = listed(start.event.last_log_index for start in starts)
        return proofs.Proof(f"{listed(fault.nodes)} restarted with {entries} entries", starts)

    def _restarted_s(self, fault: TargetedFault) -> float:
        """When the last of the nodes started. Clients take longer to notice."""
        statuses = self.control.statuses()
        since_s = self.cluster.now_s() - fault.at_s
        missing = [node for node in fault.nodes if node not in statuses or statuses[node].uptime_s > since_s]
        if missing:
            raise _NotYetError(f"no new process of {listed(missing)} responded.")
        return fault.at_s + since_s - min(statuses[node].uptime_s for node in fault.nodes)

    # -- clients -------------------------------------------------------------------------------------------------------

    def write(self) -> None:
        """Write until a write is acknowledged, which may take a failover."""
        self._insist_on_progress("No write was acknowledged", lambda: _check_reply(self.control.write()))

    def connect_to_leader(self) -> None:
        self._insist_on_progress("No session was opened", lambda: _check_reply(self.control.connect_to_leader()))

    @contextmanager
    def load(self) -> Iterator[None]:
        """Run concurrent clients during the body."""
        began_s = self.cluster.now_s()
        self.cluster.start_clients()
        try:
            self.wait_for("the clients wrote nothing", lambda: any(self._seen().acknowledged(began_s)))
            yield
        finally:
            self.cluster.stop_clients()

    def settle(self) -> None:
        """Wait until all nodes have applied a new write, and read back everything that the scenario has written."""
        self.write()
        committed = max((status.commit_index for status in self.control.statuses().values()), default=0)
        term = self._insist("The nodes did not agree", lambda: self._agreed_term(committed))
        self._insist("The keys could not be read", lambda: _check_reply(self.control.read_back()))
        self.scenario.read_term = term

    def _agreed_term(self, committed: int) -> int:
        """Return the nodes' common term.

        Raises _NotYetError unless all are in one term and have applied `committed`. The logs need not be equal, because
        other clients may keep writing.
        """
        statuses = self.control.statuses()
        if silent := self.others(*statuses):
            raise _NotYetError(f"{listed(silent)} did not respond.")

        terms = {status.term for status in statuses.values()}
        if len(terms) != 1 or any(status.last_applied < committed for status in statuses.values()):
            raise _NotYetError(" ".join(f"{node} {_state(status)}." for node, status in statuses.items()))
        return terms.pop()

    # -- evidence ------------------------------------------------------------------------------------------------------

    def leader(self) -> NodeStatus:
        return self.wait_for("there was no leader", lambda: leader_of(self.control.statuses()))

    def wait_for_successor(self, leader: NodeStatus) -> None:
        """Wait until a majority has elected a leader in a later term, as every correct cluster does."""
        self._insist_on_progress("The majority elected no leader", lambda: self._check_successor(leader))

    def _check_successor(self, leader: NodeStatus) -> None:
        current = leader_of(self.control.statuses())
        if current is None or current.term <= leader.term:
            raise _NotYetError(f"{leader.node_id} has no successor.")

    def status(self, node: str) -> NodeStatus:
        return self.wait_for(f"{node} did not respond", lambda: self.control.statuses().get(node))

    def logs(self) -> proofs.Logs:
        logs = self.watch.checked_logs()
        self.election_timeout_s = median(proofs.election_timeouts_s(logs) or [ELECTION_TIMEOUT_S_MAX])
        return logs

    def note(self, text: str) -> Note:
        return Note(utc(self.cluster.now_s()), "lab", text)

    def in_history(self, situation: str, fault: TargetedFault) -> str:
        """The proof of one of the experiments' situations; "" if it has not occurred."""
        return proof(situation, self._seen(), [fault])

    def _seen(self) -> Observations:
        return Observations(self.cluster.recent_operations(), None)

    # -- situations ----------------------------------------------------------------------------------------------------

    def begin(self, situation: LabSituation) -> None:
        """Start causing a situation, which ends the previous one."""
        self.end_situation()
        self._situation = Reached(
            situation.title,
            proof="",
            tests=tuple(rule.id for rule in situation.tests),
            begin=utc(self.cluster.now_s()),
            action=situation.action,
            duty=situation.duty,
        )

    def reached(self, evidence: proofs.Proof) -> None:
        """Record the proof that the current situation has occurred."""
        assert self._situation is not None
        lines = tuple(line.raw for line in evidence.lines)
        self._situation = replace(self._situation, proof=evidence.text, lines=lines, notes=tuple(evidence.notes))
        if not self.has_reached(self._situation.title):
            self._say(self._situation)

    def end_situation(self, *, is_broken: bool = False) -> None:
        """Add the current situation to the scenario, unless it was missed or an earlier attempt has reached it."""
        if self._situation is None:
            return

        ended = replace(self._situation, end=utc(self.cluster.now_s()))
        self._situation = None
        if ended.proof and not self.has_reached(ended.title):
            self.scenario.reached.append(ended)
        elif is_broken:
            self.scenario.stopped_in = ended

    def has_reached(self, title: str) -> bool:
        return any(reached.title == title for reached in self.scenario.reached)

    def violated(self, rule: Rule, node: str, what: str, at_s: float) -> None:
        """Record a violation that the logs do not show. The phase continues, so that its consequences appear too."""
        violation = Violation(ts=utc(at_s), node=node, what=what)
        self.scenario.violations.append(of(rule, violation))

    # -- waiting -------------------------------------------------------------------------------------------------------

    def wait_for[T](self, otherwise: str, condition: Callable[[], T | None]) -> T:
        """Return the first true value of the condition. Raises MissedError with `otherwise` as the reason."""
        began_s = self.cluster.now_s()
        while not (found := condition()):
            if self.cluster.now_s() > began_s + self._situation_s:
                raise MissedError(otherwise)
            self.cluster.wait_until(self.cluster.now_s() + POLL_S)
        return found

    def _insist[T](self, otherwise: str, attempt: Callable[[], T], timeout_s: float = RECOVERY_S) -> T:
        """Repeat the attempt while it raises _NotYetError. Raises BrokenError."""
        return self._repeat(otherwise, attempt, timeout_s, self.logs)  # the logs may already show the cause

    def _insist_on_progress(self, otherwise: str, attempt: Callable[[], None]) -> None:
        """Repeat an attempt that needs a working majority, until it succeeds or times out.

        Raises BrokenError on a timeout. If the cluster has provably stalled, that is also recorded as a violation.
        """
        samples: list[tuple[float, Statuses]] = []
        logs: list[proofs.Logs] = []

        def observe() -> None:
            logs[1:] = [self.logs()]  # keeps the first reading and the latest one
            samples.append((self.cluster.now_s(), self.control.statuses()))

        try:
            self._repeat(otherwise, attempt, RECOVERY_S, observe)
        except _TimedOutError:
            is_long = samples[-1][0] - samples[0][0] >= STALL_ELECTIONS_MIN * self.election_timeout_s
            statuses = [each for _, each in samples]
            stall = find_stall(statuses, logs[0], logs[-1], self.cluster.active, self.election_timeout_s)
            if not (stall and is_long):
                raise
            self.scenario.violations.append(of(rules.MAJORITY_COMMITS, replace(stall, ts=utc(self.cluster.now_s()))))
            raise BrokenError(stall.what) from None

    def _repeat[T](
        self, otherwise: str, attempt: Callable[[], T], timeout_s: float, observe: Callable[[], object]
    ) -> T:
        until_s = self.cluster.now_s() + timeout_s
        observe_at_s = self.cluster.now_s() + LOGS_S
        while True:
            try:
                return attempt()
            except _NotYetError as error:
                problem = error

            if self.cluster.now_s() > observe_at_s:
                observe()
                observe_at_s = self.cluster.now_s() + LOGS_S
            if self.cluster.now_s() > until_s:
                raise _TimedOutError(f"{otherwise} within {timeout_s:g} s: {problem}")
            self.cluster.wait_until(self.cluster.now_s() + POLL_S)


def _check_reply(error_message: str | None) -> None:
    """Raise _NotYetError if the control process returned an error, since exceptions cannot cross processes."""
    if error_message is not None:
        raise _NotYetError(error_message)


def _state(status: NodeStatus) -> str:
    return f"is in term {status.term} and has applied {status.last_applied} of {status.last_log_index} entries"
