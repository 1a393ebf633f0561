"""Find the smallest set of steps with which an experiment still fails."""

from collections import Counter
from collections.abc import Callable, Sequence
from functools import cache

import msgspec

from raftlab.experiments.experiment import Experiment, Step
from raftlab.experiments.platform import Platform
from raftlab.experiments.run import run
from raftlab.simulator.shrink import fewest

TARGETS = {
    "leader": "the leader",
    "follower": "a follower",
    "other_follower": "another follower",
    "minority": "a minority",
    "majority": "the majority",
    "all": "all nodes",
    "ring": "the nodes into a ring",
    "bridge": "the nodes into two halves with a bridge",
}


def smallest(experiment: Experiment, platform: Platform) -> list[str]:
    """Describe a minimal set of steps that fails the same expectation. This reruns the experiment on the platform."""
    failed = _first_failed(experiment, platform, experiment.steps)

    def fails(steps: Sequence[Step]) -> bool:
        return _first_failed(experiment, platform, steps) == failed

    return in_words(fewest_steps(experiment.steps, fails))


def fewest_steps(steps: Sequence[Step], fails: Callable[[Sequence[Step]], bool]) -> Sequence[Step]:
    """Try increasingly long suffixes of the steps, starting with none, then minimize the first one that fails.

    This shrinks a long random run quickly, and no set of steps is tried twice.
    """
    tried = cache(fails)
    count = 0
    while count < len(steps) and not tried(tuple(steps[len(steps) - count :])):
        count = 2 * count or 1
    return fewest(steps[-count:] if count else (), lambda chosen: tried(tuple(chosen)))


def in_words(steps: Sequence[Step]) -> list[str]:
    """Describe the steps without naming nodes, which can differ between runs."""
    counts = Counter(map(_in_words, steps))
    return [text if count == 1 else f"{text} ({count} times)" for text, count in counts.items()]


def _in_words(step: Step) -> str:
    """Describe the step without naming nodes, as in "kill of the leader"."""
    action = step.action.replace("_", " ")
    return f"{action} of {TARGETS.get(step.target, step.target)}" if step.target else action


def _first_failed(experiment: Experiment, platform: Platform, steps: Sequence[Step]) -> str:
    """The first failed expectation, and the violated rule."""
    reduced = msgspec.structs.replace(experiment, steps=tuple(steps), reach=())
    results = run(reduced, platform, platform.seed, platform.folder, lambda _: None)
    failed = next((one for one in results if one.status == "failed"), None)
    return f"{failed.expectation} {failed.violation.rule if failed.violation else ''}" if failed else ""
