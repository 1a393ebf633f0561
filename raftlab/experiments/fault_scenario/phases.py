"""The scenario. Each phase starts with a healthy, idle cluster, and its remaining faults are cleared when it ends."""

from collections.abc import Callable, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from raft_zmq.node.process_faults import RESPONSE_S
from raft_zmq.wire.client_messages import NodeStatus
from raftlab.base import rules
from raftlab.base.history import PROBE
from raftlab.experiments.fault_scenario import proofs, situations
from raftlab.experiments.fault_scenario.driver import SITUATION_S, MissedError, ScenarioDriver
from raftlab.experiments.fault_scenario.proofs import Proof
from raftlab.experiments.fault_scenario.situations import LabSituation
from raftlab.experiments.judging.majority import check_majority
from raftlab.experiments.plan.targets import TargetedFault
from raftlab.verdict.words import listed

PAUSE_S = 1.2  # at least, so that a client also finds the new leader
PAUSE_ELECTIONS = 2.5  # in election timeouts; longer than a failover
LATENCY_ELECTIONS = 0.8  # in election timeouts; longer than their spread
READ_S = 0.1  # for a deposed leader to serve a read, before it can learn of its successor
SYNC_S = 0.08  # much longer than a write, but too short to depose a leader with an election timeout of 0.15 s
TIMED_WRITES = 4  # on a busy machine, a single write may be slow by itself
DOWN_S = 0.5  # all nodes of a fault have stopped before the first one restarts
UNCOMMITTED_WRITES = 12  # more than the majority commits meanwhile, so that the stale log is the longer one
MISSED_WRITES = 3  # few, because a leader may go back only one entry with each heartbeat (§5.3)


def delete_all_pods(lab: ScenarioDriver) -> None:
    """Delete all pods at once, and wait until they have restarted. Each pod must return with its own volume."""
    lab.begin(situations.PODS_DELETED)
    deletion = lab.inject("delete_pod", lab.nodes, duration="0s")
    lab.reached(lab.wait_for_restart(deletion))


def diverge_and_repair(lab: ScenarioDriver) -> None:
    """Write to an isolated leader, let it stand for election after the failover, and wait until its log is repaired.

    Entries without a majority must not be committed, must not win an election, and must be replaced (§5.3, §5.4).
    """
    lab.connect_to_leader()
    before = lab.leader()
    old_leader = before.node_id

    lab.begin(situations.ISOLATED_LEADER_WRITES)
    isolation = lab.hold("partition", lab.minority_with(old_leader))
    lab.control.write_to(old_leader, UNCOMMITTED_WRITES)
    try:
        lab.control.write()  # measures how long the failover keeps a client waiting, even if it times out
        lab.wait_for_successor(before)
        lab.write()
    finally:  # an acknowledgment may be the cause of whatever has stopped the scenario
        _check_acknowledgments(lab, isolation)

    lab.reached(_appended_alone(lab, before))

    lab.begin(situations.CONFLICTING_CANDIDATE)
    lab.reached(_stand_for_election(lab, old_leader, isolation))

    lab.begin(situations.LOG_REPAIR)
    lab.write()
    lab.reached(lab.wait_for("no entry was deleted", lambda: proofs.truncation(lab.logs()[old_leader], before.term)))


def _appended_alone(lab: ScenarioDriver, before: NodeStatus) -> Proof:
    """Return proof that the isolated leader appended the writes without a majority.

    Raises MissedError. A leader that syncs the writes only after it has stepped down could not have acknowledged them
    anyway.
    """
    node = before.node_id
    last_index = lab.status(node).last_log_index
    if last_index < before.last_log_index + UNCOMMITTED_WRITES:
        raise MissedError(f"{node} did not append the writes")
    status = lab.note(f"found that {node}'s log had grown from entry {before.last_log_index} to {last_index}")

    lines = lab.watch.unchecked_logs()[node]
    write = proofs.first_write_after(lines, before.last_log_index, before.term)
    if write and proofs.had_stepped_down(lines, before.term, write[0]):
        raise MissedError(f"{node} stepped down before it had synced the writes")

    text = f"{node} appended entries {before.last_log_index + 1} to {last_index} without a majority"
    return Proof(text, [*proofs.last_fault(lines, "partition"), *write], [status])


def _check_acknowledgments(lab: ScenarioDriver, isolation: TargetedFault) -> None:
    direct = [
        replace(operation, node=str(operation.client).removeprefix(PROBE))
        for operation in lab.cluster.recent_operations()
        if str(operation.client).startswith(PROBE)
    ]
    result = check_majority(direct, [isolation], lab.nodes)
    if result and result.status == "failed":
        acknowledged_s = result.findings[0].first.end / 1e9
        lab.violated(rules.ACKNOWLEDGED_BY_A_MAJORITY, isolation.nodes[0], result.detail, acknowledged_s)


def read_from_deposed_leader(lab: ScenarioDriver) -> None:
    """Pause the leader until it has been replaced, and send it a read of a key that its successor has written.

    A leader must confirm its role before it serves a read (§8), and its old term must be rejected (§5.1).

    An isolated leader may step down at about the time of the failover. A paused one cannot, so it resumes as the
    leader, finds the read, and sends heartbeats, to which it gets no reply.
    """
    lab.connect_to_leader()
    leader = lab.leader().node_id
    pause_s = max(PAUSE_S, PAUSE_ELECTIONS * lab.election_timeout_s) * lab.slowdown

    lab.begin(situations.DEPOSED_LEADER_READ)
    lab.hold("partition", [leader], direction="to")
    pause = lab.inject("pause", [leader], duration=f"{pause_s:g}s")
    lab.write()
    role = lab.control.read_from(leader, pause_s + SITUATION_S)
    lab.end(pause)
    pause.end_s = min(pause.end_s, pause.acted_s[0] + RESPONSE_S + pause_s)  # the write may have taken longer

    lab.cluster.wait_until(lab.cluster.now_s() + READ_S)
    successor = lab.leader().node_id
    if role != "leader" or successor == leader:
        raise MissedError(f"{leader} received no read as the leader after a failover")

    written = proofs.last_commits(lab.watch.unchecked_logs()[successor], 1)
    lab.reached(Proof(f"{leader} was asked for a key that its successor had written", written))


def fall_behind(lab: ScenarioDriver) -> None:
    """Kill a follower, write without it, and then let it stand for election with its shorter log.

    A node that has missed committed entries must not be elected (§5.4.1), and must catch up.
    """
    leader = lab.leader().node_id
    follower = lab.others(leader)[0]

    lab.begin(situations.FOLLOWER_DOWN)
    isolation = lab.hold("partition", [follower])  # keeps it from catching up when it restarts
    kill = lab.inject("kill", [follower], duration=f"{DOWN_S * lab.slowdown:g}s")
    for _ in range(MISSED_WRITES):
        lab.write()
    lab.wait_for_restart(kill)

    written = lab.in_history("write_during_fault", kill)
    if not written:
        raise MissedError(f"no write was acknowledged while {follower} was down")

    logs = lab.watch.unchecked_logs()
    commits = proofs.last_commits(logs[leader], MISSED_WRITES)
    lab.reached(Proof(f"{written} without {follower}", [*proofs.last_fault(logs[follower], "kill"), *commits]))

    lab.begin(situations.SHORTER_CANDIDATE)
    lab.reached(_stand_for_election(lab, follower, isolation))
    lab.write()


def _stand_for_election(lab: ScenarioDriver, stale: str, isolation: TargetedFault) -> Proof:
    """Isolate the leader instead of the stale node, and let only that node request votes.

    Without pre-votes, the voters start terms too, and vote for themselves. The stale node therefore gets a head start.
    """
    leader = lab.leader()
    voters = lab.others(leader.node_id, *isolation.nodes)

    no_rivals = lab.hold("drop_vote_requests", lab.others(leader.node_id, stale))
    no_requests = lab.hold("drop_vote_requests", [stale])
    lab.hold("partition", isolation.nodes, peers=[leader.node_id])
    lab.end(isolation)
    lab.wait_for(f"{stale} did not time out", lambda: proofs.is_ahead(lab.logs()[stale], leader.term))

    lab.hold("partition", [leader.node_id])
    lab.wait_for(f"{listed(voters)} did not time out", lambda: not any(lab.status(node).leader_id for node in voters))
    position = lab.watch.positions[stale]
    lab.end(no_requests)

    candidacy = lab.wait_for(
        f"{stale} did not request votes", lambda: proofs.stale_candidacy(lab.logs(), stale, voters, position)
    )
    lab.end(no_rivals)
    return candidacy


def compete_for_votes(lab: ScenarioDriver) -> None:
    """Make two candidates request the same node's vote in one term. A node votes only once in a term (§5.2).

    The followers lose the leader's heartbeats together. On a slow network, each of them is a candidate before it hears
    of the others. The old leader receives all their requests.
    """
    before = lab.leader()
    leader = before.node_id
    latency_s = round(LATENCY_ELECTIONS * lab.election_timeout_s * lab.slowdown, 3)

    lab.begin(situations.RIVAL_CANDIDATES)
    lab.hold("delay", lab.others(leader), latency=f"{latency_s:g}s")
    silence = lab.hold("partition", [leader], direction="from")

    def rivals() -> Proof | None:
        silent_s = lab.cluster.now_s() - silence.acted_s[0]
        return proofs.rival_candidates(lab.logs(), leader, before.term, silent_s, latency_s)

    lab.reached(lab.wait_for("no term had two candidates", rivals))


def delay_syncs(lab: ScenarioDriver) -> None:
    """Slow down the disks of enough followers that every majority includes one, and time some writes.

    A node replies only after its sync (Figure 2), so no write can be faster than the syncs of a majority.
    """
    leader = lab.leader().node_id
    slow_nodes = lab.others(*lab.no_majority_with(leader))

    lab.begin(situations.SLOW_SYNCS)
    lab.hold("slow_disk", slow_nodes, latency=f"{SYNC_S:g}s")
    writes_s = [_time_write(lab) for _ in range(TIMED_WRITES)]
    write_s = min(writes_s)

    timed = lab.note(f"had timed writes of {listed(f'{each_s:.3f}' for each_s in writes_s)} s")
    logs = lab.watch.unchecked_logs()
    faults = [line for node in slow_nodes for line in proofs.last_fault(logs[node], "slow_disk")]

    times = f"acknowledged after {write_s:.3f} s, while each sync on {listed(slow_nodes)} took {SYNC_S:g} s"
    lab.reached(Proof(f"the fastest write was {times}", [*faults, *proofs.last_write(logs, leader)], [timed]))
    if write_s < SYNC_S:
        lab.violated(rules.ACKNOWLEDGED_BY_A_MAJORITY, leader, f"A write was {times}.", lab.cluster.now_s())


def _time_write(lab: ScenarioDriver) -> float:
    began_s = lab.cluster.now_s()
    lab.write()
    return lab.cluster.now_s() - began_s


def cut_power(lab: ScenarioDriver) -> None:
    """Simulate a power failure of all nodes under load, and wait until they accept a write again.

    Terms, votes and entries must be on disk (Figure 2). The nodes restart from a snapshot and the log after it.
    """
    lab.begin(situations.POWER_FAILURE)
    lab.end(lab.inject("snapshot", lab.nodes))

    with lab.load():
        lab.write()
        outage = lab.inject("power_failure", lab.nodes, duration=f"{DOWN_S * lab.slowdown:g}s")
        lab.reached(lab.wait_for_restart(outage))
        lab.write()


class Phase(NamedTuple):
    """A part of the scenario, the situations that it must reach, and what it needs."""

    run: Callable[[ScenarioDriver], None]
    situations: Sequence[LabSituation]
    needs_failover: bool = False
    needs_pods: bool = False
    may_lose_data: bool = False


# The pods are deleted first, so that `kubectl logs` shows all other phases after the run. The next phase
# needs no timing, and shows the election timeout from which the later ones derive theirs.
PHASES = (
    Phase(delete_all_pods, [situations.PODS_DELETED], needs_pods=True, may_lose_data=True),
    Phase(
        diverge_and_repair,
        [situations.ISOLATED_LEADER_WRITES, situations.CONFLICTING_CANDIDATE, situations.LOG_REPAIR],
        needs_failover=True,
    ),
    Phase(read_from_deposed_leader, [situations.DEPOSED_LEADER_READ], needs_failover=True),
    Phase(fall_behind, [situations.FOLLOWER_DOWN, situations.SHORTER_CANDIDATE], needs_failover=True),
    Phase(compete_for_votes, [situations.RIVAL_CANDIDATES], needs_failover=True),
    Phase(delay_syncs, [situations.SLOW_SYNCS]),
    Phase(cut_power, [situations.POWER_FAILURE], may_lose_data=True),
)
