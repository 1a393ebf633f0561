"""All drills: what the operator sees, which fault is injected, and when the problem counts as solved.

Only the fault and the solution depend on the platform. The faults are methods of the cluster classes in `local.py`
and `kubernetes.py`.
"""

import time
from collections.abc import Callable, Iterator, Mapping
from typing import Any

import msgspec

from raft_zmq.errors import NotDoneError, RejectedError
from raftlab.experiments.drills.kubernetes import KubernetesDrillCluster
from raftlab.experiments.drills.local import LocalDrillCluster
from raftlab.experiments.drills.situation import LEAKED, DrillCluster

VOTER_MISSING = "Alert RaftVoterMissing: Voters not responding to the leader: 1."
NO_LEADER = "Alert RaftNoLeader: The cluster has no leader, so it cannot serve reads or writes."
START = "raftctl local start --dir {dir} NODE"
UPGRADE = "helm upgrade raft ./chart -n {namespace} --reset-then-reuse-values"
NEW_DISK = "kubectl delete pod/POD pvc/data-POD -n {namespace} --wait=false"

RESTART_WAIT_S = 2.0
MEMORY_SHARE_MAX = 0.65  # as in the alert

Problems = Iterator[str]


class Drill[Place: DrillCluster](msgspec.Struct, frozen=True, kw_only=True):
    """An exercise for an operator: how to break the cluster, and how to check the repair.

    `Place` is DrillCluster itself for a drill that runs on every platform.

    `sees` is all that the operator is told. `ways` holds a short solution for each supported platform.
    """

    name: str
    title: str
    sees: str
    ways: Mapping[str, str]
    prepare: Callable[[Place], object]
    check: Callable[[Place], Problems] = lambda _: iter(())  # problems besides an unhealthy cluster
    may_lose: bool = False  # whether writes after the last backup may be missing


def _nothing_was_restarted(cluster: DrillCluster) -> Problems:
    now_s = time.time()
    for node in cluster.survey():
        if node.status and node.status.uptime_s < now_s - cluster.state.started_s:
            yield f"{node.node_id} was restarted, although it had no problem."


def _all_were_restarted(cluster: DrillCluster) -> Problems:
    now_s = time.time()
    for node in cluster.survey():
        if node.status and node.status.uptime_s > now_s - cluster.state.started_s:
            yield f"{node.node_id} has not been restarted since the kernel update."
    if (waited_s := cluster.longest_wait_s()) > RESTART_WAIT_S:
        yield f"Requests stalled for {waited_s:.1f} s. A rolling restart should cause under a second of downtime."


def _shop_has_no_access(cluster: DrillCluster) -> Problems:
    """Try the leaked key. A timeout could also mean slow nodes, so require an explicit rejection."""
    with cluster.client(LEAKED) as client:
        try:
            client.get(b"order-1")
        except RejectedError as error:
            if error.kind != "not_allowed":
                raise
        except NotDoneError:  # a key that the nodes do not know is retried
            view = client.engine.view
            if not any(map(view.rejection_by, view.addresses())) and not _has_new_secret(cluster):
                yield "No node responded to client shop in time, so it may still have access. Check again."
        else:
            yield "The client shop can still read the orders."


def _has_new_secret(cluster: DrillCluster) -> bool:
    """Whether the nodes' keys have changed since the leak. If so, they cannot even decrypt the shop's requests."""
    with cluster.client() as admin, cluster.client(LEAKED) as shop:
        now, before = admin.config.keys, shop.config.keys
    return bool(now and before and set(now.servers).isdisjoint(before.servers))


def _export_has_ended(cluster: DrillCluster) -> Problems:
    if cluster.export_runs():
        yield f"The disk on {cluster.state.facts['node']} is still slow."


def _three_members(cluster: DrillCluster) -> Problems:
    voters = next((node.status.voters for node in cluster.survey() if node.status), ())
    if "n4" in voters:
        yield "n4 still counts toward the quorum."


def _memory_is_enough(cluster: DrillCluster) -> Problems:
    """Yield a problem for each node that is too close to its memory limit.

    Successful orders prove nothing, because a new leader can accept a few more.
    """
    for status in (node.status for node in cluster.survey() if node.status):
        if status.memory_limit_bytes and status.memory_bytes > MEMORY_SHARE_MAX * status.memory_limit_bytes:
            yield f"{status.node_id} uses {status.memory_bytes / status.memory_limit_bytes:.0%} of its memory limit."


DRILLS: tuple[Drill[Any], ...] = (
    Drill[DrillCluster](
        name="failed-node",
        title="A node has failed",
        sees=VOTER_MISSING,
        ways={
            "local": f"`raftctl status` shows which node is down. {START}",
            "kubernetes": f"`kubectl logs` shows the corrupt file. {NEW_DISK}: with an empty disk, the node catches up "
            "from its peers.",
        },
        prepare=lambda cluster: cluster.fail(cluster.follower()),
    ),
    Drill[LocalDrillCluster](
        name="hanging-node",
        title="A node hangs",
        sees=f'A customer writes: "Your shop froze for a moment."\n{VOTER_MISSING}',
        ways={
            "local": "raftctl local stop --dir {dir} NODE, then start it: a hung process keeps its port until it exits."
        },
        prepare=lambda cluster: cluster.pause(cluster.leader()),
    ),
    Drill[DrillCluster](
        name="slow-disk",
        title="A disk is slow",
        sees="Alert RaftSlowDisk: Syncs on {node} take 300ms. Every write waits for a sync.",
        ways={
            "local": "Find the program that is using the disk with `ps ax | grep export`, and stop it with `kill`.",
            "kubernetes": "Stop the program that is using the disk: kubectl delete pod nightly-export -n {namespace}",
        },
        prepare=lambda cluster: cluster.slow_the_disk(cluster.follower()),
        check=_export_has_ended,
    ),
    Drill[DrillCluster](
        name="lost-disk",
        title="A disk has failed",
        sees=f'{VOTER_MISSING}\nThe data center writes: "A disk failed, so we disposed of it."',
        ways={
            "local": f"{START}: with an empty disk, the node catches up from its peers.",
            "kubernetes": NEW_DISK,
        },
        prepare=lambda cluster: cluster.lose_disks([cluster.follower()]),
    ),
    Drill[DrillCluster](
        name="lost-majority",
        title="Two of three disks are destroyed",
        sees=f'{NO_LEADER}\nThe data center writes: "A fire destroyed the disks of {{machines}}."',
        ways={
            "local": f"raftctl --config {{dir}}/client.yaml recover. Then start the others: {START}",
            "kubernetes": "For each lost disk: kubectl delete pvc/data-POD pod/POD -n {namespace}. Then, in the "
            "surviving pod: kubectl exec -it POD -n {namespace} -- raftctl recover",
        },
        prepare=DrillCluster.lose_a_majority,
    ),
    Drill[DrillCluster](
        name="lost-everything",
        title="All data is lost, and there is a backup",
        sees=f"{NO_LEADER}\n{{news}}\nThe last backup is {{dir}}/monday.backup.",
        ways={
            "local": "Start all nodes, then: raftctl --config {dir}/client.yaml restore {dir}/monday.backup",
            "kubernetes": "helm install raft ./chart -n {namespace} --create-namespace --set startCluster=false. "
            "Once all pods are running: kubectl exec -i raft-0 -n {namespace} -- raftctl restore - "
            "< {dir}/monday.backup",
        },
        prepare=DrillCluster.lose_everything,
        may_lose=True,
    ),
    Drill[DrillCluster](
        name="leaked-key",
        title="A key has leaked",
        sees='Someone writes: "I found {dir}/shop.yaml on a public page. Thought you should know."',
        ways={
            "local": "In {dir}/keys/clients.yaml, give shop the role none. The nodes reload it within a second.",
            "kubernetes": f"{UPGRADE} --set auth.clients.shop.role=none. The nodes apply it within two minutes.",
        },
        prepare=DrillCluster.leak_a_key,
        check=_shop_has_no_access,
    ),
    Drill[LocalDrillCluster](
        name="wrong-secret",
        title="A reinstalled node does not join",
        sees=f'{VOTER_MISSING}\nA colleague writes: "I reinstalled {{node}}. It is up, but never joins."',
        ways={"local": "Copy {dir}/keys/cluster.secret to {dir}/{node}-keys. Never create new keys for one node."},
        prepare=lambda cluster: cluster.give_another_secret(cluster.follower()),
    ),
    Drill[LocalDrillCluster](
        name="sold-machine",
        title="A machine is gone for good",
        sees=f'{VOTER_MISSING}\nThe purchasing department writes: "We sold the machine that ran n4 last week."',
        ways={"local": "raftctl --config {dir}/client.yaml members remove n4"},
        prepare=lambda cluster: cluster.sell_a_machine("n4"),
        check=_three_members,
    ),
    Drill[DrillCluster](
        name="new-leader",
        title="The leader has changed",
        sees='A colleague writes: "A different node was the leader yesterday! Should we restart something?"',
        ways=dict.fromkeys(
            ("local", "kubernetes"),
            "Do nothing. `raftctl status` shows a healthy cluster, and any node may be the leader.",
        ),
        prepare=DrillCluster.change_the_leader,
        check=_nothing_was_restarted,
    ),
    Drill[LocalDrillCluster](
        name="kernel-update",
        title="Every machine needs a restart",
        sees='The security team writes: "Restart all machines today. Customers must not notice."',
        ways={
            "local": "raftctl local stop, then start, one node at a time. Before moving on, wait until the node is "
            "back in `raftctl status`."
        },
        prepare=lambda _: None,  # nothing is broken
        check=_all_were_restarted,
    ),
    Drill[KubernetesDrillCluster](
        name="pending-node",
        title="A pod cannot be scheduled",
        sees=f'{VOTER_MISSING}\nA colleague writes: "Our nodes run on SSDs now, as you asked!"',
        ways={
            "kubernetes": "`kubectl events` shows that no machine has the label disk=ssd. "
            f"{UPGRADE} --set nodeSelector.disk=null"
        },
        prepare=lambda cluster: cluster.ask_for_missing_machines(),
    ),
    Drill[KubernetesDrillCluster](
        name="stuck-upgrade",
        title="An upgrade is stuck",
        sees=f'{VOTER_MISSING}\nA colleague writes: "The upgrade took forever, so I closed my laptop."',
        ways={
            "kubernetes": "kubectl delete secret -l owner=helm,name=raft,status=pending-upgrade -n {namespace}. Then "
            f"upgrade with the old image: {UPGRADE}"
        },
        prepare=lambda cluster: cluster.interrupt_an_upgrade(),
        check=lambda cluster: cluster.unfinished_upgrade(),
    ),
    Drill[KubernetesDrillCluster](
        name="full-disk",
        title="A disk is full",
        sees="Alert RaftDiskNearlyFull: The disk on {node} has 0% free space.",
        ways={
            "kubernetes": "`kubectl exec {node} -n {namespace} -- du -a /var/lib/raft` shows an old core dump. Delete "
            "it with `rm`."
        },
        prepare=lambda cluster: cluster.fill_the_disk(cluster.follower()),
    ),
    Drill[KubernetesDrillCluster](
        name="memory-limit",
        title="The memory limit is wrong",
        sees="Alert RaftMemoryNearlyFull: raft-0 is using 75% of its memory limit.\n"
        'A customer writes: "I cannot place orders!"',
        ways={"kubernetes": f"{UPGRADE} --set resources.limits.memory=1Gi"},
        prepare=lambda cluster: cluster.fill_the_memory(),
        check=_memory_is_enough,
    ),
)
