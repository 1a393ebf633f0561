"""Let the lessons play the peers of one server of the engine. Its clusters have their own seeds."""

from collections.abc import Iterable
from pathlib import Path
from typing import Any

from msgspec.structs import replace

from raft_zmq.errors import RaftLabError
from raftlab.learning.lessons.checks.every_call import RULES
from raftlab.learning.lessons.cluster import LessonCluster
from raftlab.learning.lessons.explain import describe, error_in
from raftlab.learning.lessons.lab import Lab, LessonScenario
from raftlab.learning.runtime.failure import NotApplicableError, RuleBrokenError
from raftlab.learning.safety.engine_program import engine_program
from raftlab.learning.safety.outcome import violation_of
from raftlab.simulation.core.checker import ViolationError
from raftlab.simulation.core.options import Options


class _ClusterError(RaftLabError):
    """The rest of the scenario needs a cluster."""


class _SingleServers(Lab):
    def cluster(self, *_arguments: Any, **_options: Any) -> LessonCluster:
        raise _ClusterError


def play(lesson: int, scenarios: Iterable[LessonScenario], options: Options) -> None:
    """Raise ViolationError at the first failure with a verdict, or else NotApplicableError if a script ended early."""
    program = engine_program(options)
    departures = []
    for scenario in scenarios:
        lab = _SingleServers(program, lesson, replace(scenario, checked_lessons=tuple(RULES)))
        error = error_in(scenario, lab)
        if isinstance(error, RuleBrokenError):
            failure = describe(error, scenario, lab)
            if rule := failure.broken_rule:
                raise ViolationError(rule, violation_of(failure, rule, Path()))
            departures.append(f"{scenario.name}: {failure.problem}")
        elif error and not isinstance(error, _ClusterError):
            raise error

    if departures:
        raise NotApplicableError(departures[0])
