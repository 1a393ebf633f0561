"""Planned actions: the longest time without an acknowledged write.

Eight clients read and write during each action. Nodes are stopped with SIGTERM, as in Kubernetes, and each restart
waits until all nodes have caught up. The nodes share one machine, so a starting node takes CPU time from the others.
"""

from collections.abc import Callable

from raft_zmq.local import cluster as local
from tools.benchmark.cluster import Cluster
from tools.benchmark.figures import Figure, Measured
from tools.benchmark.plan import Plan

GAP_S = 1.0


def measure(plan: Plan) -> Measured:
    rounds = plan.choose(3, 1)
    gaps_s: dict[str, list[float]] = {name: [] for name in ACTIONS}
    for _ in range(rounds):
        with plan.cluster() as cluster:
            for name, action in ACTIONS.items():
                cluster.wait_until_level()
                with cluster.workload() as load:
                    action(cluster)
                    load.wait_for_operations()
                gaps_s[name].append(load.longest_silence_s())
    figures = [
        Figure(what=f"{name}, worst of {rounds}", value=max(found), unit="s", at_most=GAP_S)
        for name, found in gaps_s.items()
    ]
    return Measured(figures=figures, raw={"gaps_s": gaps_s})


def _restart(cluster: Cluster, *names: str) -> None:
    for name in names:
        local.stop(cluster.directory, name)
        cluster.start(name)
        cluster.wait_until_level()


def _add_nodes(cluster: Cluster) -> None:
    cluster.change_members("add", *cluster.start_outside("n4", "n5"))
    cluster.wait_for_voters("n1", "n2", "n3", "n4", "n5")


def _remove_nodes(cluster: Cluster) -> None:
    cluster.transfer("n5")
    cluster.change_members("remove", "n4", "n5")
    cluster.wait_for_voters("n1", "n2", "n3")


ACTIONS: dict[str, Callable[[Cluster], object]] = {
    "leadership transfer": Cluster.transfer,
    "leader restart": lambda cluster: _restart(cluster, cluster.leader()),
    "rolling restart": lambda cluster: _restart(cluster, *cluster.names),
    "adding two nodes": _add_nodes,
    "removing two nodes, including the leader": _remove_nodes,
}
