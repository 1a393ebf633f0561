"""Ready is true: if all nodes are ready, stopping any one, or making it the leader, costs at most a failover."""

from random import Random

from raft_zmq.client.client import RaftClient
from raftlab.simulation.core.simulation import TooSlowError
from raftlab.simulation.nodes.promises.costly import PATIENT_S, CostlyCluster
from raftlab.simulation.nodes.workloads import CLIENT_ERRORS

FAILOVER_S = 2.0  # three elections, and the work that a ready node may have left
MISSED_WORK_S = (3.5, 5.0)  # minimum and maximum
MISSED_WRITES = 100  # so that each fits into a transaction
ABSENCES = ("restart", "pause", "partition")


def check_ready_is_true(cluster: CostlyCluster, rng: Random) -> None:
    """Check that relying on a node that reports itself ready stops writes for no longer than a failover.

    A follower misses costly writes. Once all nodes are ready again, the cluster has to rely on it.
    """
    late, other = rng.sample(cluster.followers(), 2)
    absence = rng.choice(ABSENCES)
    _miss_writes(cluster, late, absence, rng.uniform(*MISSED_WORK_S))

    cluster.run_for(rng.uniform(0.2, 0.5))  # a readiness probe does not ask before the node has read its messages
    cluster.run_until(lambda: all(node.node and node.status.ready for node in cluster), "all nodes to be ready")

    with cluster.client(timeout_s=PATIENT_S) as client:
        begun_s = cluster.now_s
        action = _rely_on(cluster, client, late, other, rng)
        client.put(b"after", b"")
        outage_s = cluster.now_s - begun_s

    if outage_s > FAILOVER_S:
        raise TooSlowError(f"{late} was ready after a {absence}, but {action} stopped writes for {outage_s:.1f} s")


def _miss_writes(cluster: CostlyCluster, late: str, absence: str, work_s: float) -> None:
    node = cluster[late]
    if absence == "restart":
        node.kill()
    elif absence == "pause":
        node.pause()
    else:
        cluster.partition([late], [name for name in cluster.nodes if name != late])

    cluster.wait_for_client(cluster.start_import([cluster.costing(work_s / MISSED_WRITES)] * MISSED_WRITES))

    cluster.heal()
    cluster.network.reset_connections(late)  # otherwise, TCP would take seconds to notice
    node.resume()
    cluster.start(late)


def _rely_on(cluster: CostlyCluster, client: RaftClient, late: str, other: str, rng: Random) -> str:
    """Transfer leadership to the late node, or stop another one. Returns what was done."""
    if rng.random() < 1 / 3:
        try:
            client.transfer(late)
        except CLIENT_ERRORS as error:
            raise TooSlowError(f"{late} was ready, but could not become the leader: {error}") from error
        return "a transfer to it"

    node = cluster[rng.choice((other, cluster.leader()))]
    rng.choice((node.stop, node.kill))()
    cluster.run_until(lambda: node.host is None, f"{node.name} to exit")
    return f"stopping {node.name}"
