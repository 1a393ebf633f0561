"""Check that a run could have failed: it must complete every phase and reach every declared situation."""

from collections import defaultdict
from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from raftlab.checker.weigh import STATUS
from raftlab.checker.words import counted, listed
from raftlab.experiments.describe import HOLDS, Experiment
from raftlab.experiments.situations import SITUATIONS, Seen, primaries, proof
from raftlab.experiments.targets import Effect, Fault

REACH = "reach"
FAULTS = "faults"
CONVERGED_S = 8.0  # after the clients have stopped writing; the final reads wait a little longer for a lagging node


def as_observed(fault: Fault, seen: Seen) -> Fault:
    """Mark the fault as ineffective if the history contradicts it: a stopped node cannot execute operations."""
    begin_s, end_s = fault.acted_s
    if not fault.step.kind.stops:
        return fault
    # A client program may also report a definite failure when it cannot connect, so only HTTP proves a rejection.
    responses = (one for one in seen.operations if one.result == "ok" or STATUS.match(one.answer))
    executed = [
        one for one in responses if one.node in fault.nodes and begin_s <= one.call / 1e9 <= one.end / 1e9 <= end_s
    ]
    if not executed:
        return fault
    what = (
        f"{listed(sorted({one.node for one in executed}))} answered {counted(len(executed), 'request')} during the "
        "fault. The client program must contact only the given node, and the node's command must start all of its "
        "processes"
    )
    return replace(fault, effect=Effect("skipped", what))


def without_effect(faults: Sequence[Fault]) -> list[str]:
    """Describe the steps that never took effect. If several steps are identical, only one needs to."""
    acted = {(one.step.action, one.step.target) for one in faults if one.effect.state == "installed"}
    missed = (one for one in faults if (one.step.action, one.step.target) not in acted)
    return [*dict.fromkeys(f"{one.step.action}: {one.effect.what}" for one in missed)]


def declared(experiment: Experiment, seen: Seen, faults: Sequence[Fault]) -> Iterator[tuple[str, bool, str]]:
    """For each of the experiment's situations, yield its name, whether it was reached, and the proof or a fix."""
    for name in experiment.situations:
        # Each kind of step that waits for the situation must reach it. Among identical steps, one is enough.
        kinds = dict.fromkeys((step.action, step.target) for step in experiment.steps if step.until == name)
        groups = [[one for one in faults if (one.step.action, one.step.target) == kind] for kind in kinds]
        proofs = [proof(name, seen, group) for group in groups or [[*faults]]]
        found = proofs[0] if all(proofs) else ""
        yield name, bool(found), found or _why_not(name, experiment, seen, faults)


def _why_not(name: str, experiment: Experiment, seen: Seen, faults: Sequence[Fault]) -> str:
    return f"Not reached: {SITUATIONS[name].meaning} {_fix(name, experiment, seen, faults)}".strip()


def _fix(name: str, experiment: Experiment, seen: Seen, faults: Sequence[Fault]) -> str:
    if without_effect(faults):
        return "A fault had no effect."
    if name in HOLDS and all(step.until != name for step in experiment.steps):
        return f"Add `until: {name}` to the step."
    if seen.elections is None:
        return SITUATIONS[name].setting
    return "Increase the step's `duration`." if name in HOLDS else ""


def incomplete_phases(seen: Seen, began_s: float, ended_s: float, forwards: bool) -> Iterator[tuple[str, str]]:
    """Yield the phases that timed out, and why. `forwards` means that every node accepts writes."""
    is_foreign = seen.elections is None
    warm_up = [*seen.acknowledged(end_s=began_s)]
    if len(warm_up) < seen.limits.warm_up_writes:
        fix = " If the server is slow, increase `start_timeout_s` in server.yaml." * is_foreign
        yield (
            "warm_up",
            f"only {len(warm_up)} of {seen.limits.warm_up_writes} writes succeeded before the first step.{fix}",
        )
    if not forwards and len(several := primaries(seen, ended_s)) > 1:
        fix = "If the server needs more time, increase `failover_timeout_s` in server.yaml."
        yield "one_primary", f"{listed(several)} still accept writes, so the final reads may miss a loss. {fix}"
    reads = (one for one in seen.operations if one.op == "get" and one.result == "ok" and one.call / 1e9 >= ended_s)
    written = {one.key for one in seen.acknowledged()}
    if unread := written - {one.key for one in reads}:
        yield "final_reads", f"{len(unread):,} of {counted(len(written), 'written key')} could not be read at the end."


def divergence(seen: Seen, ended_s: float) -> Iterator[tuple[str, str]]:
    """The result if nodes still disagree long after the last write. Permitted stale reads would hide such a loss."""
    since_ns = max([ended_s * 1e9, *(one.end for one in seen.acknowledged())]) + CONVERGED_S * 1e9
    values: dict[str, dict[str, object]] = defaultdict(dict)
    for one in seen.operations:
        if one.op == "get" and one.result == "ok" and one.call > since_ns:
            values[one.key][one.node] = one.output
    if key := next((key for key, found in values.items() if len({*found.values()}) > 1), None):
        what = f"{listed(sorted(values[key]))} still disagree on key {key}, {CONVERGED_S:g} s after the last write"
        yield "convergence", f"{what}. A node has lost data or is lagging badly."
