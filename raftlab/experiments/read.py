"""Read experiment files. Errors are single lines with the file name, the line number and the allowed values."""

from pathlib import Path

from raft_zmq.errors import SettingsError
from raftlab.described_file import Structs, read_file
from raftlab.experiments.experiment import Expectations, Experiment, Step, Workload

_INSTALLED = Path(__file__).with_name("files")
FOLDER = _INSTALLED if _INSTALLED.exists() else Path(__file__).parents[2] / "experiments"  # in a checkout

_STRUCTS: Structs = {"": Experiment, "workload": Workload, "steps": Step, "expect": Expectations}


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
