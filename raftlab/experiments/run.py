"""Run one experiment on a platform, and check its evidence.

A run has four phases: warm-up, steps, settling, and final reads. Each phase ends when its condition is met or it times
out, and judge.py reports the timeouts.
"""

import random
from collections.abc import Callable, Sequence
from pathlib import Path

from msgspec import UNSET
from msgspec.structs import replace

from raft_zmq.errors import InvariantError
from raftlab.experiments.judging.expectations import HEALTHY_AGAIN, RULES, Observed, Result, expected_values
from raftlab.experiments.judging.judge import as_observed, check
from raftlab.experiments.judging.majority import unconfirmed
from raftlab.experiments.judging.situations import SITUATIONS, Observations, proof
from raftlab.experiments.plan.experiment_format import Experiment, Step, length_s, seconds
from raftlab.experiments.plan.random_steps import drawn
from raftlab.experiments.plan.targets import TargetedFault
from raftlab.experiments.platform import Platform
from raftlab.experiments.steps import POLL_S, play
from raftlab.simulation.core.checker import ViolationError

HEALTHY_S = 60.0  # timeout before and after the steps
WARM_UP_S = 1.0  # clients run at least this long before the first step …
COOL_DOWN_S = 2.0  # … and after the last one
ON_TIME_S = 0.5  # a step that misses its `at` by more is reported as late

Say = Callable[[str], None]


def run(experiment: Experiment, platform: Platform, seed: int, folder: Path, say: Say) -> list[Result]:
    """Run the experiment inside the platform's context. Returns one result per expectation, Raft's rules first."""
    experiment = drawn(experiment, seed)
    platform.prepare(experiment, seed, folder)
    try:
        return _run(experiment, platform, random.Random(seed), say)
    except InvariantError as error:  # a platform that checks Raft's rules continuously stops immediately
        results = _inconclusive(experiment, "the run stopped at the first violation")
        violation = error.violation if isinstance(error, ViolationError) else None
        return [Result(RULES, "failed", str(error), violation), *results[1:]]


def _run(experiment: Experiment, platform: Platform, rng: random.Random, say: Say) -> list[Result]:
    if not platform.wait_until_healthy(HEALTHY_S):
        return _inconclusive(experiment, f"the cluster was not healthy within {HEALTHY_S:g} s, so no step ran")
    platform.start_clients()
    began_s = platform.began_s = warm_up(platform)

    def begin(fault: TargetedFault) -> None:
        say(f"{max(0.0, fault.at_s - began_s):5.1f} s  {_describe(fault)}")
        platform.begin(fault)

    def end(fault: TargetedFault) -> None:
        platform.end(fault)
        effect = f": {fault.effect}" if fault.effect.what else ""
        say(f"{fault.end_s - began_s:5.1f} s  {fault.step.action} ended{effect}")

    def inject(steps: Sequence[Step], from_s: float) -> None:
        for wait_s in play(steps, platform, from_s, rng, begin, end):
            platform.wait_until(platform.now_s() + wait_s)
        platform.wait_until(max(from_s + length_s(steps), platform.now_s()) + COOL_DOWN_S)

    inject(experiment.steps, began_s)
    if step := _step_to_confirm(platform):
        say(
            f"{platform.now_s() - began_s:5.1f} s  writes succeeded without a majority: the other nodes "
            f"may not be voters yet. Repeating the step in {platform.limits.warm_up_s:g} s; `ready` avoids this wait."
        )
        platform.wait_until(platform.now_s() + platform.limits.warm_up_s)
        platform.formed_s = platform.now_s()
        inject([step], platform.formed_s)

    _wait(platform, lambda: _has_reached_the_rest(experiment, platform), platform.limits.hold_s)
    ended_s = platform.now_s()
    platform.stop_clients()
    late_s = platform.late_s()
    is_healthy = platform.wait_until_healthy(HEALTHY_S)

    observed = Observed(platform.evidence(), platform.faults, began_s, ended_s, late_s, platform.limits)
    platform.record(observed)
    results = check(experiment, observed, platform.time_factor)
    if not is_healthy:
        results.append(Result(HEALTHY_AGAIN, "inconclusive", f"not healthy within {HEALTHY_S:g} s of the last step"))
    return results


def warm_up(platform: Platform) -> float:
    """Run the clients until enough writes are acknowledged. Returns the time at which the steps start."""
    began_s = platform.now_s() + WARM_UP_S
    platform.wait_until(began_s)
    _wait(platform, lambda: _is_warm(platform), platform.limits.warm_up_s)
    return max(began_s, platform.now_s())


def _is_warm(platform: Platform) -> bool:
    """Count as the verdict will. The lab only estimates the clients' clock, so a write can seem to end later."""
    writes = platform.seen().acknowledged(end_s=platform.now_s())
    return sum(1 for _ in writes) >= platform.limits.warm_up_writes


def _step_to_confirm(platform: Platform) -> Step | None:
    """The step during which a node acknowledged writes on its own, if it may have been the only voter then."""
    if platform.formed_s is not None:
        return None
    seen = Observations(platform.all_operations(), None)
    fault = unconfirmed(seen.operations, [as_observed(fault, seen) for fault in platform.faults], platform.node_ids())
    return replace(fault.step, at=UNSET) if fault else None


def _has_reached_the_rest(experiment: Experiment, platform: Platform) -> bool:
    """Whether all situations that can still occur after the last step have occurred."""
    names = [name for name in experiment.situations if name == "write_after_fault" or not SITUATIONS[name].needs_fault]
    return all(proof(name, platform.seen(), platform.faults) for name in names)


def _wait(platform: Platform, is_done: Callable[[], bool], timeout_s: float) -> None:
    until_s = platform.now_s() + timeout_s
    while not is_done() and platform.now_s() < until_s:
        platform.wait_until(platform.now_s() + POLL_S)


def _describe(fault: TargetedFault) -> str:
    step = fault.step
    if not fault.nodes:
        return f"{step.action} found no {step.target}"
    target = f" ({step.target})" if step.target not in fault.nodes and step.kind.added_members <= 0 else ""
    until = f", and until {step.until}" if step.until else ""
    late = f" ({fault.late_s:.1f} s late)" if step.at is not UNSET and fault.late_s > ON_TIME_S else ""
    length = f" for {step.duration}" if until or seconds(step.duration) else ""
    return f"{step.action} {', '.join(fault.nodes)}{target}{length}{until}{late}"


def _inconclusive(experiment: Experiment, why: str) -> list[Result]:
    return [Result(name, "inconclusive", why) for name in (RULES, *expected_values(experiment))]
