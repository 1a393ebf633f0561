"""The experiment that a run was testing, if any."""

from pathlib import Path

import msgspec

FILE = "experiment.json"


class Tried(msgspec.Struct, frozen=True):
    """The experiment that a run was testing. `reached` lists the situations required for a pass."""

    name: str = ""
    lesson: str = ""
    reached: dict[str, bool] = {}


def read(folder: Path) -> Tried:
    """Return the run's experiment. Runs of `make lab` and of earlier versions have none."""
    try:
        return msgspec.json.decode((folder / FILE).read_bytes(), type=Tried)
    except OSError, msgspec.DecodeError:
        return Tried()
