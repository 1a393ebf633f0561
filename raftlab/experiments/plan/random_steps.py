"""Draw random steps in three independent streams: process, network and disk faults.

The steps of one stream never overlap, so a node is not paused while it is down. Steps of different streams do, which
exposes bugs such as an acknowledgment that precedes a slow sync, followed by a crash.
"""

import random
from collections.abc import Iterator, Sequence

from msgspec import UNSET
from msgspec.structs import replace

from raftlab.experiments.plan.experiment_format import Experiment, Step, seconds

REST_S = (2.0, 5.0)  # between two steps
OVERLAPPING_REST_S = (3.0, 8.0)  # longer, because a cluster that never recovers acknowledges no writes to lose

# While faults overlap, there is often no leader, and waiting for one would delay the other streams.
WITHOUT_LEADER = {
    "leader": "random_node",
    "follower": "random_node",
    "other_follower": "random_node",
    "minority": "random_minority",
    "majority": "random_majority",
}


def drawn(experiment: Experiment, seed: int) -> Experiment:
    """The experiment as it runs with this seed. Only one with a `duration` has random steps."""
    if experiment.duration is UNSET:
        return experiment

    steps = draw_overlapping(experiment.steps, seconds(experiment.duration), seed, every_step=True)
    return replace(experiment, steps=steps, duration=UNSET)


def draw_overlapping(pool: Sequence[Step], duration_s: float, seed: int, every_step: bool = False) -> tuple[Step, ...]:
    """Fill the duration with one stream for each kind of fault in the pool.

    With `every_step`, a stream continues past the duration until it has used each of its steps.
    """
    streams = sorted({step.kind.stream for step in pool})
    if len(streams) == 1:
        return draw_one_at_a_time(pool, duration_s, seed, every_step)

    steps: list[Step] = []
    for stream in streams:
        choices = [_without_waiting(step) for step in pool if step.kind.stream == stream]
        rng = random.Random(f"{seed}/{stream}")
        steps += _draw(choices, duration_s, rng, OVERLAPPING_REST_S, every_step)

    return tuple(sorted(steps, key=lambda step: seconds(str(step.at))))


def draw_one_at_a_time(
    pool: Sequence[Step], duration_s: float, seed: int, every_step: bool = False
) -> tuple[Step, ...]:
    """Fill the duration with a single stream."""
    return _draw(pool, duration_s, random.Random(seed), REST_S, every_step)


def _draw(
    pool: Sequence[Step], duration_s: float, rng: random.Random, rest_s: tuple[float, float], every_step: bool
) -> tuple[Step, ...]:
    steps_min = len(pool) if every_step else 1
    steps: list[Step] = []
    at_s = 0.0

    for step in _shuffled_forever(pool, rng):
        if at_s >= duration_s and len(steps) >= steps_min:
            break
        steps.append(replace(step, at=f"{at_s:.1f}s"))
        at_s += seconds(step.duration) + rng.uniform(*rest_s)

    return tuple(steps)


def _shuffled_forever(pool: Sequence[Step], rng: random.Random) -> Iterator[Step]:
    """Yield the pool's steps endlessly, in random order.

    Every step is drawn before any is repeated, so that a short run also covers them.
    """
    while pool:
        yield from rng.sample(pool, len(pool))


def _without_waiting(step: Step) -> Step:
    """The step, changed so that it waits neither for a leader nor for a situation."""
    if "target" in step.kind.options:
        step = replace(step, target=WITHOUT_LEADER.get(step.target, step.target))
    return replace(step, until=UNSET)
