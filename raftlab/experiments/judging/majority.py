"""Detect writes that were acknowledged without a quorum. The history shows this even if no write is lost."""

from collections.abc import Collection, Iterator, Sequence
from typing import Literal, NamedTuple

from raftlab.experiments.plan.targets import TargetedFault
from raftlab.verdict.explaining.finding_text import headline
from raftlab.verdict.findings import WriteWithoutQuorum
from raftlab.verdict.linearizability import Operation
from raftlab.verdict.words import counted, listed

ALONE_MIN = 3  # a node may have forwarded one or two writes to another node, as a client would


class MajorityCheck(NamedTuple):
    """The result of the check, and its evidence if it failed."""

    status: Literal["passed", "failed", "inconclusive"]
    detail: str
    findings: tuple[WriteWithoutQuorum, ...] = ()


class Separation(NamedTuple):
    """A fault that cut nodes off from every majority, and the writes that these nodes acknowledged during it.

    `has_rival`: a node that they could not reach also acknowledged a write. Any two quorums intersect, so this proves a
    violation no matter which nodes vote.
    """

    fault: TargetedFault
    writes: list[Operation]
    has_rival: bool


def check_majority(
    operations: Sequence[Operation],
    faults: Sequence[TargetedFault],
    nodes: Collection[str],
    formed_s: float | None = 0.0,
) -> MajorityCheck | None:
    """Find writes that were acknowledged without a quorum. Returns None if no fault has tested this.

    All nodes count as voters from `formed_s` on, or never if it is None. Until then, one node may be the only voter.
    """
    found = _separations(operations, faults, nodes)
    if not found:
        return None

    proven = [cut for cut in found if cut.has_rival or (formed_s is not None and cut.fault.at_s >= formed_s)]
    alone = [write for cut in proven for write in cut.writes]
    if len(alone) >= ALONE_MIN:
        finding = WriteWithoutQuorum(_acknowledged_by(alone), len(alone), min(alone, key=lambda write: write.end))
        return MajorityCheck("failed", headline(finding), (finding,))

    alone = [write for separation in found for write in separation.writes]
    if not alone:
        return MajorityCheck("passed", "no node acknowledged a write without a quorum")
    if len(alone) < ALONE_MIN:
        return MajorityCheck(
            "passed", f"only {counted(len(alone), 'write')} acknowledged without a quorum: too few to prove a violation"
        )

    what = (
        f"{listed(_acknowledged_by(alone))} acknowledged {counted(len(alone), 'write')} without a majority of the nodes"
    )
    if formed_s is not None and found[-1].fault.at_s >= formed_s:
        return MajorityCheck("passed", f"{what} at first, but not after the cluster had formed")
    return MajorityCheck("inconclusive", f"{what}, which may not have been voters yet. Set `ready` in server.yaml.")


def unconfirmed(
    operations: Sequence[Operation], faults: Sequence[TargetedFault], nodes: Collection[str]
) -> TargetedFault | None:
    """The fault to repeat on the fully formed cluster, if the result depends on which nodes were voters."""
    outcome = check_majority(operations, faults, nodes, None)
    if not outcome or outcome.status != "inconclusive":
        return None
    return max(_separations(operations, faults, nodes), key=lambda separation: len(separation.writes)).fault


def _acknowledged_by(writes: Sequence[Operation]) -> tuple[str, ...]:
    return tuple(sorted({write.node for write in writes}))


def _separations(
    operations: Sequence[Operation], faults: Sequence[TargetedFault], nodes: Collection[str]
) -> list[Separation]:
    """Find the faults that cut nodes off from every majority, with the writes that these nodes acknowledged meanwhile.

    The result is empty if writes reached the other side anyway, for example because the client program contacts another
    node.
    """
    found = []
    for fault in faults:
        unreachable = {node: _unreachable(node, fault) for node in nodes}
        cut_off = [node for node in nodes if 2 * len(unreachable[node]) >= len(nodes)]
        if fault.effect.state != "installed" or not cut_off:
            continue

        during = [*_during(fault, operations)]
        changes = [write for write in during if not write.changed_nothing]
        writes = {node: [write for write in changes if write.node == node] for node in nodes}
        if any(_were_read_at(unreachable[node], writes[node], during) for node in cut_off):
            return []

        has_rival = any(writes[node] and writes.get(other) for node in cut_off for other in unreachable[node])
        without_quorum = [write for node in cut_off for write in writes[node]]
        found.append(Separation(fault, without_quorum, has_rival))
    return found


def _were_read_at(nodes: Collection[str], writes: Sequence[Operation], operations: Sequence[Operation]) -> bool:
    """Whether a read at one of these nodes returned the value of one of these writes."""
    values = {write.value for write in writes if write.op != "incr"}
    return any(read.op == "get" and read.node in nodes and read.output in values for read in operations)


def _unreachable(node: str, fault: TargetedFault) -> set[str]:
    """The peers that cannot respond to this node during the fault."""
    if fault.step.kind.stops and node not in fault.nodes:
        return set(fault.nodes)
    return {peer for link in fault.links if node in link for peer in link} - {node}


def _during(fault: TargetedFault, operations: Sequence[Operation]) -> Iterator[Operation]:
    """The operations that started and finished while the fault was definitely active."""
    begin_s, end_s = fault.acted_s
    succeeded = (operation for operation in operations if operation.result == "ok")
    return (operation for operation in succeeded if begin_s <= operation.call / 1e9 and operation.end / 1e9 <= end_s)
