"""Detect writes that were acknowledged without a quorum. The history shows this even if no write is lost."""

from collections.abc import Collection, Iterator, Sequence
from typing import Literal, NamedTuple

from raftlab.actions import STOPS
from raftlab.checker.finding_text import headline
from raftlab.checker.findings import WriteWithoutQuorum
from raftlab.checker.linearizability import Operation
from raftlab.checker.words import counted
from raftlab.experiments.targets import Fault

ALONE_MIN = 3  # a node may have forwarded one or two writes to another node, as a client would


class Outcome(NamedTuple):
    """The result of the check, and its evidence if it failed."""

    status: Literal["passed", "failed"]
    detail: str
    findings: tuple[WriteWithoutQuorum, ...] = ()


def check_majority(operations: Sequence[Operation], faults: Sequence[Fault], nodes: Collection[str]) -> Outcome | None:
    """Find acknowledged writes that cannot have reached a majority.

    Returns None if no fault cut a node off from every majority, or if the writes reached the other nodes anyway, for
    example because the client program contacts a different node.
    """
    is_apart = False
    alone: list[Operation] = []
    for fault in faults:
        during = list(_during(fault, operations))
        for node in nodes:
            unreachable = _unreachable(node, fault)
            if fault.effect.state != "installed" or 2 * (len(nodes) - len(unreachable)) > len(nodes):
                continue
            is_apart = True
            writes = [one for one in during if one.node == node and not one.changed_nothing]
            values = {one.value for one in writes if one.op != "incr"}
            for read in during:
                if read.op == "get" and read.node in unreachable and read.output in values:
                    return None
            alone += writes
    if not is_apart:
        return None
    if not alone:
        return Outcome("passed", "no node acknowledged a write without a quorum")
    if len(alone) < ALONE_MIN:
        return Outcome("passed", f"only {counted(len(alone), 'write')} without a quorum: too few to prove a violation")
    names = tuple(sorted({one.node for one in alone}))
    finding = WriteWithoutQuorum(names, len(alone), min(alone, key=lambda one: one.end))
    return Outcome("failed", headline(finding), (finding,))


def _unreachable(node: str, fault: Fault) -> set[str]:
    """The peers that cannot respond to this node during the fault."""
    if fault.step.action in STOPS and node not in fault.nodes:
        return set(fault.nodes)
    return {one for link in fault.links if node in link for one in link} - {node}


def _during(fault: Fault, operations: Sequence[Operation]) -> Iterator[Operation]:
    """The operations that started and finished while the fault was definitely active."""
    begin_s, end_s = fault.acted_s
    return (one for one in operations if one.result == "ok" and begin_s <= one.call / 1e9 and one.end / 1e9 <= end_s)
