"""The loop waits only for its log: no other file operation delays a leader's heartbeats.

Any call can be slow, for example with a virus scanner. So the check forbids the calls, instead of timing them.
"""

from functools import partial
from pathlib import Path

from greenlet import getcurrent

from raft_zmq.core.interface import Role
from raft_zmq.storage.identity import IDENTITY_FILE
from raft_zmq.storage.spare import SPARE_FILE
from raft_zmq.storage.storage import DISCARDED_FILE, OUTDATED_FILE
from raftlab.simulation.core.simulation import TooSlowError
from raftlab.simulation.nodes.cluster import SimulatedCluster
from raftlab.simulation.nodes.node import SimulatedNode

_WRITES = ("create", "pwrite", "fdatasync", "rename")
# A new format must be on disk before the log uses it, and the other two markers come before the node's exit.
_MARKERS = tuple(Path(name).stem for name in (IDENTITY_FILE, DISCARDED_FILE, OUTDATED_FILE))


def watch_loop_files(cluster: SimulatedCluster) -> None:
    """Watch the nodes for file operations that their loops must not wait for.

    From now on, the cluster's waits raise TooSlowError after such a call.
    """
    for node in cluster:
        check = partial(_check_call, cluster, node)
        node.disk.before_call.append(check)
        node.disk.before_read.append(check)


def _check_call(cluster: SimulatedCluster, node: SimulatedNode, call: str, path: Path) -> None:
    if getcurrent() is not node.loop_thread or node.node is None or _writes_log(call, path):
        return

    is_leader = node.core is not None and node.core.status().role is Role.LEADER
    may_repair = bool(node.disk.damage)  # a node's data is worth an election
    if is_leader and not may_repair:
        cluster.scheduler.fail(TooSlowError(f"the loop of the leader {node.name} waits for `{call}` of {path.name}"))


def _writes_log(call: str, path: Path) -> bool:
    if call == "sync_directory" or path.name == SPARE_FILE:
        return True
    return call in _WRITES and (path.suffix == ".log" or path.stem.partition(".")[0] in _MARKERS)
