"""Minimize a failing plan: find fewer faults and simpler options that produce the same failure."""

import re
from collections.abc import Callable, Sequence

import msgspec

from raftlab.simulation.core.faults import PlannedFault
from raftlab.simulation.core.options import Options
from raftlab.simulation.core.plan import CorePlan
from raftlab.simulation.core.run import run_plan


def kind_of(failure: str) -> str:
    """A failure without its numbers and names. Failures of the same kind probably have the same cause."""
    return re.sub(r"\b[nc]?\d[\d.]*\b", "#", failure.split("\n", 1)[0])


def shrink(plan: CorePlan) -> CorePlan:
    """The shortest plan found with the same kind of failure."""
    failure = run_plan(plan)[0].failure

    def fails(candidate: CorePlan) -> bool:
        return kind_of(run_plan(candidate)[0].failure) == kind_of(failure)

    for name in Options.__struct_fields__:
        options = msgspec.structs.replace(plan.options, **{name: getattr(Options(), name)})
        candidate = msgspec.structs.replace(plan, options=options)
        if candidate != plan and fails(candidate):
            plan = candidate

    def with_faults(faults: Sequence[PlannedFault]) -> CorePlan:
        return msgspec.structs.replace(plan, faults=tuple(faults))

    return with_faults(fewest(plan.faults, lambda faults: fails(with_faults(faults))))


def fewest[Item](faults: Sequence[Item], fails: Callable[[Sequence[Item]], bool]) -> Sequence[Item]:
    """Remove ever smaller chunks of the faults, as long as the rest still fail (delta debugging)."""
    size = len(faults)
    while size:
        start = 0
        while start < len(faults):
            without = [*faults[:start], *faults[start + size :]]
            if fails(without):
                faults = without
            else:
                start += size
        size //= 2
    return faults
