"""Long runs: experiment steps in random order, with pauses in which the server must recover."""

import random
import re
from collections.abc import Sequence

import click
import msgspec

from raft_zmq.errors import SettingsError
from raftlab.actions import PERMANENT
from raftlab.experiments.experiment import RANDOM_FAULTS, Expectations, Experiment, Step, Workload, seconds

REST_S = (2.0, 5.0)  # between steps
NODES = 3  # when mixing steps from several experiments


def to_seconds(_: click.Context, parameter: click.Parameter, text: str | None) -> float | None:
    """Parse a duration option such as 90s, 10m or 2h."""
    if text is None:
        return None
    if not re.fullmatch(r"[1-9]\d{0,4}[smh]", text):
        raise click.BadParameter(f"expected a duration such as 90s or 10m, found {text!r}.", param=parameter)
    return seconds(text)


def random_experiment(experiments: Sequence[Experiment], duration_s: float, seed: int, nodes: int) -> Experiment:
    """Draw random steps to fill the duration. `nodes` is the required cluster size, or 0 for any.

    Raises SettingsError if no step can be repeated. Membership changes and disk losses are permanent, so they cannot.
    """
    rng = random.Random(seed)
    steps_of_all = (step for one in experiments if "backlog" not in one.situations for step in one.steps)
    pool = [step for step in steps_of_all if step.action not in PERMANENT]
    if not pool:
        names = ", ".join(one.name for one in experiments)
        raise SettingsError(
            f"{names} has no step that can be repeated. Choose another experiment, or remove --duration."
        )
    steps: list[Step] = []
    at_s = 0.0
    while at_s < duration_s:
        step = rng.choice(pool)
        steps.append(msgspec.structs.replace(step, at=f"{at_s:.1f}s"))
        at_s += seconds(step.duration) + rng.uniform(*REST_S)
    return Experiment(
        name=RANDOM_FAULTS,
        lesson=f"No sequence of faults causes a lost write (seed {seed}).",
        nodes=nodes or (NODES if len(experiments) > 1 else experiments[0].nodes),
        workload=Workload(clients=4, keys=20),
        steps=tuple(steps),
        expect=Expectations(lost_writes=0, linearizable=True),
    )
