"""Record everything except the history that a verdict depends on, so that it can be recomputed offline."""

from pathlib import Path

import msgspec
from msgspec.structs import replace

from raftlab.checker.facts import Histories
from raftlab.checker.gather import gather
from raftlab.experiments.expectations import Observed, Result, check
from raftlab.experiments.experiment import Experiment

FILE = "observed.json"


class _Record(msgspec.Struct):
    experiment: Experiment
    observed: Observed
    time_factor: float


def write(folder: Path, experiment: Experiment, observed: Observed, time_factor: float) -> None:
    """Write observed.json. The history is stored separately."""
    rest = replace(observed, evidence=replace(observed.evidence, histories=Histories()))
    (folder / FILE).write_bytes(msgspec.json.encode(_Record(experiment, rest, time_factor), enc_hook=str))


def judge(folder: Path) -> list[Result]:
    """Check the recorded run again."""
    found = msgspec.json.decode((folder / FILE).read_bytes(), type=_Record)
    found.observed.evidence.histories = gather(folder).histories
    return check(found.experiment, found.observed, found.time_factor)
