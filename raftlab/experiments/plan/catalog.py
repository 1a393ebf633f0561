"""Where experiments come from: the built-in files, a user's file, or steps drawn at random for a long run."""

from collections.abc import Sequence
from pathlib import Path

from msgspec.structs import replace

from raft_zmq.errors import SettingsError
from raftlab.base.described_file import Structs, read_file
from raftlab.base.lab_files import LAB_FILES
from raftlab.experiments.plan.experiment_format import RANDOM_FAULTS, ClientLoad, Expectations, Experiment, Step
from raftlab.experiments.plan.random_steps import draw_one_at_a_time, draw_overlapping, drawn
from raftlab.experiments.plan.targets import why_too_few

FOLDER = LAB_FILES / "experiments"

_STRUCTS: Structs = {"": Experiment, "workload": ClientLoad, "steps": Step, "expect": Expectations}
NODES = 3  # when mixing steps from several experiments


def names() -> list[str]:
    """The built-in experiments, in alphabetical order."""
    return sorted(path.stem for path in FOLDER.glob("*.yaml"))


def find(name: str) -> Path:
    """Find an experiment's file by name or path. Raises SettingsError."""
    if name in names():
        return FOLDER / f"{name}.yaml"
    if Path(name).is_file():
        return Path(name)
    raise SettingsError(
        f"There is no experiment or file named {name!r}. Run `raftlab experiment list` to see the names."
    )


def read(path: Path) -> Experiment:
    """Read and validate an experiment file. Raises SettingsError."""
    experiment: Experiment = read_file(path, Experiment, _STRUCTS, "raftlab experiment show leader-killed")
    return experiment


def random_experiment(
    experiments: Sequence[Experiment], duration_s: float, seed: int, nodes: int, overlap: bool = True
) -> Experiment:
    """Draw random steps to fill the duration. `nodes` is the required cluster size, or 0 for any.

    Raises SettingsError if no step can be repeated.
    """
    if overlap and len(experiments) == 1 and experiments[0].duration:  # it is already meant for random steps
        longer = replace(experiments[0], duration=f"{duration_s:.1f}s", nodes=nodes or experiments[0].nodes)
        return drawn(longer, seed)

    nodes = nodes or (NODES if len(experiments) > 1 else experiments[0].nodes)
    pool: list[Step] = []
    for experiment in experiments:
        if "backlog" not in experiment.situations:
            pool += [step for step in experiment.steps if step.is_repeatable and not why_too_few(step, nodes)]

    if not pool:
        names = ", ".join(experiment.name for experiment in experiments)
        raise SettingsError(
            f"{names} has no step that can be repeated. Choose another experiment, or remove --duration."
        )

    draw = draw_overlapping if overlap else draw_one_at_a_time
    return Experiment(
        name=RANDOM_FAULTS,
        lesson=f"No sequence of faults causes a lost write (seed {seed}).",
        nodes=nodes,
        workload=ClientLoad(clients=4, keys=20),
        steps=draw(pool, duration_s, seed),
        expect=Expectations(lost_writes=0, linearizable=True),
    )
