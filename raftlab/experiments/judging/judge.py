"""Decide the verdict. A failure needs proof, and a pass needs a run that could have failed."""

import math
from collections import defaultdict
from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from raftlab.base.history import Operation
from raftlab.experiments.judging.expectations import (
    FAULTS,
    LAB,
    MAJORITY,
    REACH,
    RULES,
    Observed,
    Result,
    Status,
    compare,
)
from raftlab.experiments.judging.situations import SITUATIONS, Observations, primaries, proof
from raftlab.experiments.plan.experiment_format import HOLDS, RANDOM_GROUPS, Experiment, length_s
from raftlab.experiments.plan.targets import Effect, TargetedFault
from raftlab.verdict.ambiguous_responses import STATUS
from raftlab.verdict.findings import NodeCrashed, WritesUnavailable
from raftlab.verdict.linearizability.final_state import CONVERGED_NS
from raftlab.verdict.words import counted, listed

SAFETY = (RULES, MAJORITY, "lost_writes", "linearizable")  # must hold under any fault or stall
DOUBTS = (LAB, FAULTS, MAJORITY)  # if one of these is inconclusive, the server may not be to blame
OVER = "over"  # the value of a doubt about faults that have all ended
LATE_S = 0.2  # a stall this long can trigger a server's election timeout
STILL_S = 2.0  # clients that stall this long can miss an entire fault
CONVERGED_S = CONVERGED_NS / 1e9  # after the last write; the final reads wait a little longer for a lagging node


def verdict(results: Sequence[Result]) -> Status:
    """Whether a run with these results failed, is inconclusive or passed."""
    found = {_status(result, results) for result in results}
    if "failed" in found:
        return "failed"
    return "passed" if found == {"passed"} else "inconclusive"


def _status(result: Result, results: Sequence[Result]) -> Status:
    has_doubt = any(_casts_doubt(other, result) for other in results)
    return "inconclusive" if has_doubt and _is_excusable(result) else result.status


def _casts_doubt(doubt: Result, result: Result) -> bool:
    """Whether `doubt` is an inconclusive result that means the server may not be to blame for `result`.

    Once the faults are over, the cluster must accept writes, whether or not they hit their targets.
    """
    is_outage = any(isinstance(finding, WritesUnavailable) for finding in result.findings)
    is_harmless = is_outage and (doubt.kind, doubt.value) == (FAULTS, OVER)
    return doubt.kind in DOUBTS and doubt.status == "inconclusive" and not is_harmless


def _is_excusable(result: Result) -> bool:
    """Whether this is a failure that a stalled lab or a fault without effect could have caused."""
    has_crashed = any(isinstance(finding, NodeCrashed) for finding in result.findings)
    return result.status == "failed" and result.kind not in SAFETY and not has_crashed


def check(experiment: Experiment, observed: Observed, time_factor: float = 1.0) -> list[Result]:
    """All results of a run, with doubts about the lab first. `time_factor` scales the time limits."""
    observed = replace(observed, faults=[as_observed(fault, observed.seen) for fault in observed.faults])
    results = [*compare(experiment, observed, time_factor), *_check_reach(experiment, observed)]
    if missed := without_effect(observed.faults):
        are_over = all(fault.is_over for fault in observed.faults)
        results.insert(0, Result(FAULTS, "inconclusive", "; ".join(missed), value=OVER if are_over else ""))

    needs_lab = not observed.evidence.logs_events  # this project's nodes do not depend on the lab
    longest_stall_s = max(observed.late_s.values(), default=0.0)
    late = "longest stall: " + ", ".join(f"{part} {time_s:.2f} s" for part, time_s in observed.late_s.items())
    if longest_stall_s > _harmless_stall_s(experiment, results, needs_lab):
        slow = f"too slow to check everything ({late}). Close other programs and try again"
        results.insert(0, Result(LAB, "inconclusive", slow))
    elif needs_lab:
        results.append(Result(LAB, "passed", late))

    return [replace(result, status=_status(result, results)) for result in results]


def _harmless_stall_s(experiment: Experiment, results: Sequence[Result], needs_lab: bool) -> float:
    """The longest stall of the lab that casts no doubt on these results."""
    if any(map(_is_excusable, results)):
        return LATE_S
    if needs_lab:
        return max(STILL_S, length_s(experiment.steps) / 2)
    return math.inf


def _check_reach(experiment: Experiment, observed: Observed) -> list[Result]:
    """One result for each declared situation, and one for each phase that did not complete."""
    found = [*declared(experiment, observed.seen, observed.faults)]
    if observed.limits:
        evidence = observed.evidence
        phases = [*incomplete_phases(observed.seen, observed.began_s, observed.ended_s, evidence.forwards)]
        if evidence.allows_stale_reads or (evidence.primary and evidence.primary.asynchronous):
            phases += divergence(observed.seen, observed.ended_s)
        found += [(name, False, why) for name, why in phases]
    return [Result.of(REACH, name, "passed" if met else "inconclusive", why) for name, met, why in found]


def as_observed(fault: TargetedFault, seen: Observations) -> TargetedFault:
    """Mark the fault as ineffective if the history contradicts it: a stopped node cannot execute operations."""
    begin_s, end_s = fault.acted_s
    if not fault.step.kind.stops:
        return fault

    # A client program may also report a definite failure when it cannot connect, so only HTTP proves a rejection.
    responses = (sent for sent in seen.operations if sent.result == "ok" or STATUS.match(sent.answer))
    during = (sent for sent in responses if begin_s <= sent.call / 1e9 <= sent.end / 1e9 <= end_s)
    executed = [sent.node for sent in during if sent.node in fault.nodes]
    if not executed:
        return fault

    what = (
        f"{listed(sorted(set(executed)))} answered {counted(len(executed), 'request')} during the "
        "fault. The client program must contact only the given node, and the node's command must start all of its "
        "processes"
    )
    return replace(fault, effect=Effect("skipped", what))


def without_effect(faults: Sequence[TargetedFault]) -> list[str]:
    """Describe the steps that never took effect. If several steps are identical, only one needs to."""
    acted = {(fault.step.action, fault.step.target) for fault in faults if fault.effect.state == "installed"}
    missed = [fault for fault in faults if (fault.step.action, fault.step.target) not in acted]
    if _are_random(faults):
        missed = [fault for fault in missed if not _is_masked(fault, faults)]

    return [*dict.fromkeys(f"{fault.step.action}: {fault.effect.what}" for fault in missed)]


def _are_random(faults: Sequence[TargetedFault]) -> bool:
    return any(fault.step.target in RANDOM_GROUPS for fault in faults)


def _is_masked(fault: TargetedFault, faults: Sequence[TargetedFault]) -> bool:
    """Whether a random fault may have had no effect because of another one: a stopped node sends no messages to drop.

    Some other fault of its stream must have taken effect. Nothing can mask a fault that stops a node.
    """
    effective = [other for other in faults if other.effect.state == "installed"]
    silencing = [other for other in effective if other.step.kind.isolates or other.step.kind.may_crash]
    overlaps = any(other.at_s < fault.end_s and fault.at_s < other.end_s for other in silencing)
    has_substitute = any(other.step.kind.stream == fault.step.kind.stream for other in effective)
    return overlaps and has_substitute and not fault.step.kind.stops


def declared(
    experiment: Experiment, seen: Observations, faults: Sequence[TargetedFault]
) -> Iterator[tuple[str, bool, str]]:
    """For each of the experiment's situations, yield its name, whether it was reached, and the proof or a fix."""
    for name in experiment.situations:
        # Each kind of step that waits for the situation must reach it. Among identical steps, one is enough.
        kinds = dict.fromkeys((step.action, step.target) for step in experiment.steps if step.until == name)
        groups = [[fault for fault in faults if (fault.step.action, fault.step.target) == kind] for kind in kinds]
        proofs = [proof(name, seen, group) for group in groups or [[*faults]]]
        found = proofs[0] if all(proofs) else ""
        yield name, bool(found), found or _why_not(name, experiment, seen, faults)


def _why_not(name: str, experiment: Experiment, seen: Observations, faults: Sequence[TargetedFault]) -> str:
    return f"Not reached: {SITUATIONS[name].meaning} {_fix(name, experiment, seen, faults)}".strip()


def _fix(name: str, experiment: Experiment, seen: Observations, faults: Sequence[TargetedFault]) -> str:
    if without_effect(faults):
        is_skipped = any(fault.effect.state == "skipped" for fault in faults)
        return "A fault had no effect." if is_skipped else "A fault may have missed its target."
    if name in HOLDS and _are_random(faults):
        return "Try another --seed, or a longer --duration."
    if name in HOLDS and all(step.until != name for step in experiment.steps):
        return f"Add `until: {name}` to the step."
    if seen.elections is None:
        return SITUATIONS[name].setting
    return "Increase the step's `duration`." if name in HOLDS else ""


def incomplete_phases(seen: Observations, began_s: float, ended_s: float, forwards: bool) -> Iterator[tuple[str, str]]:
    """Yield the phases that timed out, and why. `forwards` means that every node accepts writes."""
    is_foreign = seen.elections is None
    warm_up = [*seen.acknowledged(end_s=began_s)]
    if len(warm_up) < seen.limits.warm_up_writes:
        fix = " If the server is slow, increase `start_timeout_s` in server.yaml." if is_foreign else ""
        yield (
            "warm_up",
            f"only {len(warm_up)} of {seen.limits.warm_up_writes} writes succeeded before the first step.{fix}",
        )

    if not forwards and len(several := primaries(seen, ended_s)) > 1:
        fix = "If the server needs more time, increase `failover_timeout_s` in server.yaml."
        yield "one_primary", f"{listed(several)} still accept writes, so the final reads may miss a loss. {fix}"

    reads = _reads(seen, int(ended_s * 1e9))  # a simulated read can start within the same nanosecond
    written = {write.key for write in seen.acknowledged()}
    if unread := written - {read.key for read in reads}:
        yield "final_reads", f"{len(unread):,} of {counted(len(written), 'written key')} could not be read at the end."


def divergence(seen: Observations, ended_s: float) -> Iterator[tuple[str, str]]:
    """The result if nodes still disagree long after the last write. Permitted stale reads would hide such a loss."""
    since_ns = max([ended_s * 1e9, *(write.end for write in seen.acknowledged())]) + CONVERGED_S * 1e9
    values: dict[str, dict[str, object]] = defaultdict(dict)
    for read in _reads(seen, since_ns):
        values[read.key][read.node] = read.output

    if key := next((key for key, found in values.items() if len({*found.values()}) > 1), None):
        what = f"{listed(sorted(values[key]))} still disagree on key {key}, over {CONVERGED_S:g} s after the last write"
        fix = "If it needs more time, increase `recovery_timeout_s` in server.yaml."
        yield "convergence", f"{what}. A node has lost data or is lagging badly. {fix}"


def _reads(seen: Observations, since_ns: float) -> Iterator[Operation]:
    return (read for read in seen.operations if read.op == "get" and read.result == "ok" and read.call >= since_ns)
