"""A run's directory, in the format that `raftlab verify` and `raftlab report` read (raftlab/verdict/facts.py)."""

import datetime
import math
import os
from collections.abc import Collection, Iterable
from pathlib import Path

import msgspec
from msgspec.structs import replace

from raft_zmq.errors import SettingsError
from raftlab.experiments.judging.expectations import PROMISES, RULES, Observed, Result
from raftlab.experiments.judging.situations import SITUATIONS
from raftlab.experiments.plan.experiment_format import Experiment
from raftlab.experiments.plan.targets import TargetedFault
from raftlab.verdict.facts import Fault as RecordedFault
from raftlab.verdict.facts import Histories
from raftlab.verdict.parsers.lines import write_lines
from raftlab.verdict.reading.gather import EXPECTATIONS_FILE, EXPERIMENT_FILE, FAULTS_FILE, REPEAT_FILE
from raftlab.verdict.words import in_order, utc

RUNS = Path("artifacts") / "experiments"
RECORD_FILE = "observed.json"


def create(name: str, repeat: str, parent: Path | None = None) -> Path:
    """Create the directory for a new run of the experiment. `repeat` is the command that reruns it.

    Raises SettingsError if the current directory is not writable.
    """
    run_id = datetime.datetime.now(datetime.UTC).strftime("%Y%m%dT%H%M%SZ")
    parent = parent or RUNS
    folder = parent / f"{run_id}-{name}"
    number = 1
    while folder.exists():  # a second run in the same second
        number += 1
        folder = parent / f"{run_id}-{name}-{number}"
    try:
        folder.mkdir(parents=True)
        (folder / REPEAT_FILE).write_text(f"{repeat}\n", encoding="utf-8")
    except OSError as error:
        raise SettingsError(
            f"Cannot create {folder}: {error.strerror}. Run the command in a writable directory."
        ) from None
    return folder


def link_to(folder: Path, link: Path | None) -> None:
    """Make `link`, if given, a symbolic link to the folder.

    The link is relative, so that it still works in a copy of `artifacts`. It replaces only another link.
    """
    if link is None:
        return

    if link.is_symlink():
        link.unlink()
    link.symlink_to(os.path.relpath(folder.resolve(), link.parent.resolve()))


def write_faults(folder: Path, faults: Iterable[TargetedFault], utc_offset_s: float) -> None:
    """Write faults.jsonl. `utc_offset_s` converts fault times to Unix time."""
    faults = list(faults)
    linked = {node for fault in faults for link in fault.links for node in link}
    lines = [
        RecordedFault(
            ts=utc(fault.at_s + utc_offset_s),
            action=fault.step.action,
            target=fault.step.target,
            nodes=fault.nodes,
            direction=fault.step.direction if fault.step.kind.cuts_links else "",
            end_ts=utc(fault.end_s + utc_offset_s),
            peers=_peers(fault, linked),
            effect=str(fault.effect),
            unsynced={name: utc(at_s) if at_s else "" for name, at_s in fault.unsynced.items()},
            acted=_acted(fault, utc_offset_s),
        )
        for fault in faults
        if fault.nodes
    ]
    write_lines(folder / FAULTS_FILE, lines)


def _peers(fault: TargetedFault, nodes: set[str]) -> tuple[str, ...]:
    """The nodes from which a partition separates its target; empty if these are all the others."""
    peers = {node for link in fault.links for node in link}.difference(fault.nodes)
    is_partial = fault.step.kind.cuts_links and peers < nodes.difference(fault.nodes)
    return tuple(in_order(peers)) if is_partial else ()


def _acted(fault: TargetedFault, utc_offset_s: float) -> tuple[str, str] | None:
    begin_s, end_s = fault.acted_s
    return (utc(begin_s + utc_offset_s), utc(end_s + utc_offset_s)) if 0 < end_s < math.inf else None


def write_experiment(folder: Path, experiment: Experiment, began_s: float | None, reached: Collection[str]) -> None:
    """Write the experiment's description for the report. `began_s` is the Unix time of its first step."""
    described = {
        "name": experiment.name,
        "lesson": experiment.lesson,
        "zero_ts": "" if began_s is None else utc(began_s),
        "reached": {SITUATIONS[name].meaning: name in reached for name in experiment.situations},
    }
    (folder / EXPERIMENT_FILE).write_bytes(msgspec.json.encode(described))


def write_expectations(folder: Path, results: Iterable[Result]) -> None:
    """Write expectations.jsonl, omitting results that the checker derives from the other files."""
    own = [result.recorded() for result in results if result.kind not in (RULES, *PROMISES)]
    write_lines(folder / EXPECTATIONS_FILE, own)


class ObservedFile(msgspec.Struct):
    """The content of observed.json."""

    experiment: Experiment
    observed: Observed
    time_factor: float


def write_record(folder: Path, experiment: Experiment, observed: Observed, time_factor: float) -> None:
    """Write observed.json. The history is stored separately."""
    rest = replace(observed, evidence=replace(observed.evidence, histories=Histories()))
    (folder / RECORD_FILE).write_bytes(msgspec.json.encode(ObservedFile(experiment, rest, time_factor), enc_hook=str))


def recorded_experiment(folder: Path) -> Experiment | None:
    """The experiment with the steps that ran; None if an early version wrote the directory."""
    path = folder / RECORD_FILE
    if not path.exists():
        return None
    return msgspec.convert(msgspec.json.decode(path.read_bytes())["experiment"], Experiment)
