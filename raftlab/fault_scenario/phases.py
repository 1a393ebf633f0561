"""The scenario. Each phase starts with a healthy, idle cluster, and its remaining faults are cleared when it ends."""

from collections.abc import Callable, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from raftlab import rules
from raftlab.experiments.majority import check_majority
from raftlab.experiments.situations import PROBE
from raftlab.experiments.targets import Fault
from raftlab.fault_scenario import proofs, situations
from raftlab.fault_scenario.driver import SITUATION_S, Driver, MissedError
from raftlab.fault_scenario.situations import Situation

PAUSE_S = 1.2  # longer than a failover
LATENCY_S = 0.3  # longer than the spread of the election timeouts
SYNC_S = 0.3  # much longer than a write
DOWN_S = 0.5  # all nodes of a fault have stopped before the first one restarts
UNCOMMITTED_WRITES = 12  # more than the majority commits meanwhile, so that the stale log is the longer one


def delete_all_pods(lab: Driver) -> None:
    """Each pod must return with its own volume."""
    deletion = lab.inject("delete_pod", lab.nodes, duration="0s")
    lab.reached(situations.PODS_DELETED, lab.wait_for_restart(deletion))


def read_from_deposed_leader(lab: Driver) -> None:
    """A leader must confirm its role before it serves a read (§8), and its old term must be rejected (§5.1).

    An isolated leader would step down at about the time of the failover. A paused one cannot, so it resumes as the
    leader, finds the read, and sends heartbeats, to which it gets no reply.
    """
    lab.connect_to_leader()
    leader = lab.leader().node_id
    pause_s = PAUSE_S * lab.slowdown

    lab.hold("partition", [leader], direction="to")
    pause = lab.inject("pause", [leader], duration=f"{pause_s:g}s")
    lab.write()
    role = lab.control.read_from(leader, pause_s + SITUATION_S)
    lab.end(pause)

    successor = lab.leader().node_id
    if role != "leader" or successor == leader:
        raise MissedError(f"{leader} received no read as the leader after a failover")
    lab.reached(situations.DEPOSED_LEADER_READ, f"{leader} was asked for a key that its successor had written")


def diverge_and_repair(lab: Driver) -> None:
    """Entries without a majority must not be committed, must not win an election, and must be replaced (§5.3, §5.4)."""
    lab.connect_to_leader()
    before = lab.leader()
    old_leader = before.node_id

    isolation = lab.hold("partition", lab.minority_with(old_leader))
    lab.control.write_to(old_leader, UNCOMMITTED_WRITES)
    lab.wait_for("no other node was elected", lambda: lab.leader().term > before.term)
    lab.write()
    _check_acknowledgments(lab, isolation)

    last_index = lab.status(old_leader).last_log_index
    if last_index < before.last_log_index + UNCOMMITTED_WRITES:
        raise MissedError(f"{old_leader} did not append the writes")
    appended = f"{old_leader} appended entries {before.last_log_index + 1} to {last_index} without a majority"
    lab.reached(situations.ISOLATED_LEADER_WRITES, appended)

    lab.reached(situations.CONFLICTING_CANDIDATE, _stand_for_election(lab, old_leader, isolation))

    lab.write()
    repair = lab.wait_for("no entry was deleted", lambda: proofs.truncation(lab.logs()[old_leader], isolation.at_s))
    lab.reached(situations.LOG_REPAIR, repair)


def _check_acknowledgments(lab: Driver, isolation: Fault) -> None:
    direct = [
        replace(operation, node=str(operation.client).removeprefix(PROBE))
        for operation in lab.cluster.recent_operations()
        if str(operation.client).startswith(PROBE)
    ]
    result = check_majority(direct, [isolation], lab.nodes)
    if result and result.status == "failed":
        lab.violated(rules.ACKNOWLEDGED_BY_A_MAJORITY, isolation.nodes[0], result.detail)


def fall_behind(lab: Driver) -> None:
    """A node that has missed committed entries must not be elected (§5.4.1), and must catch up."""
    follower = lab.others(lab.leader().node_id)[0]

    with lab.load():
        isolation = lab.hold("partition", [follower])  # keeps it from catching up when it restarts
        kill = lab.inject("kill", [follower], duration=f"{DOWN_S * lab.slowdown:g}s")
        lab.wait_for_restart(kill)

    written = lab.in_history("write_during_fault", kill)
    if not written:
        raise MissedError(f"no write was acknowledged while {follower} was down")
    lab.reached(situations.FOLLOWER_DOWN, f"{written} without {follower}")

    lab.reached(situations.SHORTER_CANDIDATE, _stand_for_election(lab, follower, isolation))
    lab.write()


def _stand_for_election(lab: Driver, stale: str, isolation: Fault) -> str:
    """Isolate the leader instead of the stale node, and let only that node request votes. Returns the proof."""
    leader = lab.leader().node_id
    voters = lab.others(leader, *isolation.nodes)

    no_rivals = lab.hold("drop_vote_requests", lab.others(leader, stale))
    lab.hold("partition", [leader])
    lab.end(isolation)

    candidacy = lab.wait_for(
        f"{stale} did not request votes", lambda: proofs.stale_candidacy(lab.logs(), stale, voters, isolation.end_s)
    )
    lab.end(no_rivals)
    return candidacy


def compete_for_votes(lab: Driver) -> None:
    """A node votes only once in a term (§5.2).

    The followers lose the leader's heartbeats together. On a slow network, each of them is a candidate before it hears
    of the others. The old leader receives all their requests.
    """
    leader = lab.leader().node_id
    latency_s = LATENCY_S * lab.slowdown

    lab.hold("delay", lab.others(leader), latency=f"{latency_s:g}s")
    silence = lab.hold("partition", [leader], direction="from")

    def rivals() -> str:
        now_s = lab.cluster.now_s()
        return proofs.rival_candidates(lab.logs(), leader, silence.at_s, now_s, latency_s)

    lab.reached(situations.RIVAL_CANDIDATES, lab.wait_for("no term had two candidates", rivals))


def delay_syncs(lab: Driver) -> None:
    """A node replies only after its sync (Figure 2), so no write can be faster than the syncs of a majority."""
    leader = lab.leader().node_id
    lab.hold("slow_disk", lab.others(*lab.minority_with(leader)), latency=f"{SYNC_S:g}s")

    began_s = lab.cluster.now_s()
    lab.write()
    write_s = lab.cluster.now_s() - began_s

    times = f"acknowledged after {write_s:.3f} s, while each sync on a majority took {SYNC_S:g} s"
    lab.reached(situations.SLOW_SYNCS, f"a write was {times}")
    if write_s < SYNC_S:
        lab.violated(rules.ACKNOWLEDGED_BY_A_MAJORITY, leader, f"A write was {times}.")


def cut_power(lab: Driver) -> None:
    """Terms, votes and entries must be on disk (Figure 2). The nodes restart from a snapshot and the log after it."""
    lab.end(lab.inject("snapshot", lab.nodes))

    with lab.load():
        lab.write()
        outage = lab.inject("power_failure", lab.nodes, duration=f"{DOWN_S * lab.slowdown:g}s")
        lab.reached(situations.POWER_FAILURE, lab.wait_for_restart(outage))
        lab.write()


class Phase(NamedTuple):
    """A part of the scenario, the situations that it must reach, and what it needs."""

    run: Callable[[Driver], None]
    situations: Sequence[Situation]
    needs_failover: bool = False
    needs_pods: bool = False
    may_lose_data: bool = False


# The pods are deleted first, so that `kubectl logs` shows all other phases after the run.
PHASES = (
    Phase(delete_all_pods, [situations.PODS_DELETED], needs_pods=True, may_lose_data=True),
    Phase(read_from_deposed_leader, [situations.DEPOSED_LEADER_READ], needs_failover=True),
    Phase(
        diverge_and_repair,
        [situations.ISOLATED_LEADER_WRITES, situations.CONFLICTING_CANDIDATE, situations.LOG_REPAIR],
        needs_failover=True,
    ),
    Phase(fall_behind, [situations.FOLLOWER_DOWN, situations.SHORTER_CANDIDATE], needs_failover=True),
    Phase(compete_for_votes, [situations.RIVAL_CANDIDATES], needs_failover=True),
    Phase(delay_syncs, [situations.SLOW_SYNCS]),
    Phase(cut_power, [situations.POWER_FAILURE], may_lose_data=True),
)
