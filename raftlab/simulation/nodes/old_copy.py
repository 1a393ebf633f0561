"""A node's disk returns from an older copy, as after a restore of a volume snapshot (rule 34)."""

from raft_zmq.core.messages import HardState
from raft_zmq.core.raft import Raft
from raftlab.simulation.nodes.cluster import SimulatedCluster
from raftlab.simulation.nodes.durable import Durable
from raftlab.simulation.nodes.node import SimulatedNode


class OldCopy:
    """The files of a node at the moment of a power failure."""

    def __init__(self, node: SimulatedNode) -> None:
        assert node.core is not None
        self.node = node
        self.incarnation = node.status.incarnation
        self._last_entry = node.core.log.last_term, node.core.log.last_index

        node.cut_power()
        self._files = node.disk.copy_files()
        self._forget_later_writes = _durable(node).remember()

    def is_exposed_by_all(self, cluster: SimulatedCluster) -> bool:
        """Whether every other node has stored that this node acknowledged more. Only then can Raft detect the copy."""
        return all(self._is_exposed_by(_durable(other).hard_state) for other in cluster if other is not self.node)

    def restore(self) -> None:
        node = self.node
        node.cut_power()
        node.disk.replace_files(self._files)
        self._forget_later_writes()
        for forget in node.after_old_copy:
            forget(node, self.incarnation)

    def is_discarded(self) -> bool:
        return isinstance(self.node.core, Raft) and self.node.core.state.config.incarnation != self.incarnation

    def _is_exposed_by(self, hard_state: HardState) -> bool:
        marks = (mark for mark in hard_state.acknowledged if mark.incarnation == self.incarnation)
        return any(mark.position > self._last_entry for mark in marks)


def _durable(node: SimulatedNode) -> Durable:
    assert isinstance(node.disk.auditor, Durable), "this fault needs the Checker"
    return node.disk.auditor
