"""What a run tried: its experiment, if it had one."""

from pathlib import Path

import msgspec

FILE = "experiment.json"


class Tried(msgspec.Struct, frozen=True):
    """`zero_ts` is the moment that the terminal calls 0.0 s. `reached` has the situations that a pass requires."""

    name: str = ""
    lesson: str = ""
    zero_ts: str = ""
    reached: dict[str, bool] = {}


def read(folder: Path) -> Tried:
    """Return the experiment of the run. Runs of the lab and of earlier versions have none."""
    try:
        return msgspec.json.decode((folder / FILE).read_bytes(), type=Tried)
    except (OSError, msgspec.DecodeError):
        return Tried()
