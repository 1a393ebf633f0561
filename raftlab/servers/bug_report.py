"""Bug reports for a server under test: an issue draft, and a directory that reproduces the failure elsewhere."""

import os
import platform
import shutil
import tempfile
from collections import Counter
from collections.abc import Callable, Sequence
from pathlib import Path

import msgspec

from raft_zmq import version
from raft_zmq.errors import SettingsError
from raftlab.base.described_file import to_yaml
from raftlab.base.installed import write_wheel
from raftlab.experiments.judging.expectations import LAB
from raftlab.experiments.minimize import Repeater, Repetition, in_words, kind, steps_before
from raftlab.experiments.plan.experiment_format import Experiment
from raftlab.experiments.show import evidence, folded, paragraphs
from raftlab.servers.credentials import Credentials
from raftlab.servers.platforms.server_platform import ForeignServer
from raftlab.servers.server_copy import FILE, ServerCopy, copy_server, starts
from raftlab.servers.server_yaml.reading import read_server
from raftlab.verdict.check import check_run
from raftlab.verdict.explaining.finding_text import KINDS
from raftlab.verdict.reading.gather import OUTPUT, REPEAT_FILE, gather
from raftlab.verdict.verdict import Violation
from raftlab.verdict.words import counted, listed

FOLDER = "bug-report"  # inside the failed run's directory; it contains the next five
SERVER = "server"
RUN = "run"
EXPERIMENT = "experiment.yaml"
ISSUE = "issue.md"
REPEAT = "repeat.sh"
LEFT_OUT = "your environment variables, hidden files, private keys, or the path of your home directory"

TITLES = {  # by failure, most serious first
    **{str(finding.__struct_config__.tag): described.title for finding, described in KINDS.items()},
    "write_gap_below": "Writes are unavailable for an extended period",
}
SCRIPT = """#!/bin/sh
# Reproduces the failure on this machine. Requires Python 3.14 or newer and the programs used in {server}.
# Installs raftlab into .venv in this directory.
set -e
cd "$(dirname "$0")"
if [ ! -e .venv/complete ]; then
  python3 -m venv .venv
  .venv/bin/pip install --quiet --disable-pip-version-check ./{wheel}
  touch .venv/complete
fi
PATH="$PATH:$PWD/.venv/bin"
exec .venv/bin/raftlab experiment run {experiment} --server {server} --seed {seed}
"""


def write_bug_report(
    run: Path, server: Path, experiment: Experiment, seed: int, limit_s: float, say: Callable[[str], None]
) -> Path:
    """Write the report, and a zip of it, to the run's directory. Raises SettingsError if the run did not fail."""
    files = gather(run)
    violations = check_run(files).violations
    if not violations:
        raise SettingsError(f"The run in {run} did not fail. Choose the directory of a failed experiment.")

    failure = most_telling(violations)
    folder = run / FOLDER
    if folder.exists():
        raise SettingsError(f"{folder} already exists. Delete it to write a new report.")

    steps = tuple(steps_before(failure, files, experiment.steps))
    try:
        copied = copy_server(server, folder / SERVER)
        say(f"Minimizing the set of faults, for up to {limit_s:.0f} s:")
        with tempfile.TemporaryDirectory(prefix="raftlab-") as runs:
            with ForeignServer(server=folder / SERVER / FILE) as nodes:
                repeater = Repeater(nodes, seed, kind(failure), Path(runs), limit_s)
                experiment = repeater.reduce(msgspec.structs.replace(experiment, steps=steps, reach=()), say)
                outcomes = repeater.repeat(experiment)
            worst = min(outcomes, key=_most_serious_rank)
            shutil.copytree(worst.folder if worst.failed else run, folder / RUN, ignore=shutil.ignore_patterns(FOLDER))

        often = how_often(experiment, outcomes)
        say(often)
        _hide_paths(folder)
        credentials = Credentials(read_server(server), server.parent)
        masked = mask_credentials(folder, credentials)
        _write_script(folder, experiment, seed)
        (folder / ISSUE).write_text(credentials.masked(_describe(folder, often, copied)), encoding="utf-8")
        shutil.make_archive(str(folder), "zip", run, FOLDER)
    except BaseException:  # even after Ctrl-C
        shutil.rmtree(folder, ignore_errors=True)
        raise

    say(f"The report includes your files: {', '.join(copied.files)}")
    say(f"It does not include {LEFT_OUT}.")
    if masked:
        say(f"Credentials were replaced with XXXX, or their archive was left out: {', '.join(masked)}")
    if masked and not starts(folder / SERVER / FILE):
        say(f"The server does not work without them. Say in {ISSUE} what the reader must fill in.")
    if not copied.version:
        say(f"Could not determine your server's version. Add it to {ISSUE}.")
    return folder


def mask_credentials(folder: Path, credentials: Credentials) -> list[str]:
    """Mask the credentials in all files of the report. Returns the names of the files that had any."""
    files = sorted(filter(Path.is_file, folder.rglob("*")))
    for file in files:
        if file.is_relative_to(folder / SERVER):
            credentials.find_in_server(file)
        elif file.name.endswith(OUTPUT):
            credentials.find_in_output(file)
    return [str(file.relative_to(folder)) for file in files if credentials.mask_file(file)]


def most_telling(violations: Sequence[Violation]) -> Violation:
    """The most serious violation. Later runs must reproduce the same finding."""
    return min(violations, key=lambda violation: _rank(kind(violation)))


def _rank(failure: str) -> int:
    """The failure's rank by severity."""
    return [*TITLES, failure].index(failure)


def _most_serious_rank(outcome: Repetition) -> int:
    """The lowest rank of a run's failures. A run without any ranks last."""
    return min(map(_rank, outcome.failed or ()), default=len(TITLES) + 1)


def how_often(experiment: Experiment, outcomes: Sequence[Repetition]) -> str:
    """Describe how often each failure occurred, and after which faults. Inconclusive runs do not count."""
    faults = in_words(experiment.steps)
    after = f"after {listed(faults)}" if faults else "without a fault"
    seen = f"Observed with {experiment.nodes} nodes on one machine, {after}"

    found = [outcome.failed for outcome in outcomes if outcome.failed is not None]
    counts = Counter(failure for failed in found for failure in failed)
    if not counts:
        return f"{seen}. It did not recur in {counted(len(found), 'run')}."
    lines = [
        f"- {_title(failure)}: in {counts[failure]} of {counted(len(found), 'run')}"
        for failure in sorted(counts, key=_rank)
    ]
    return "\n".join([f"{seen}:", *lines])


def _title(failure: str) -> str:
    return TITLES.get(failure, f"The expectation {failure} was not met")


def _write_script(folder: Path, experiment: Experiment, seed: int) -> None:
    """Write the script that reproduces the experiment, and the files that it needs."""
    (folder / EXPERIMENT).write_text(to_yaml(experiment), encoding="utf-8")
    names = {"wheel": write_wheel(folder).name, "experiment": EXPERIMENT, "server": f"{SERVER}/{FILE}", "seed": seed}
    (folder / REPEAT).write_text(SCRIPT.format(**names), encoding="utf-8")
    (folder / RUN / REPEAT_FILE).write_text(f"sh {REPEAT}\n", encoding="utf-8")


def _describe(folder: Path, often: str, copied: ServerCopy) -> str:
    """The issue draft."""
    files = gather(folder / RUN)
    violations = check_run(files).violations
    failure = min(map(kind, violations), key=_rank)
    system = f"{platform.system()} {platform.release()} ({platform.machine()})"
    setup = [
        f"Server: {copied.version or 'unknown version'}",
        f"Lab: raftlab {version.build('raftlab')}, Python {platform.python_version()}, {system}",
        f"Machine: {os.cpu_count()} CPUs, load average {os.getloadavg()[1]:.1f}",
        *(
            f"Test harness during this run: {result.detail}"
            for result in files.expectations
            if result.expectation == LAB
        ),
        *(_without_paths(command, folder) for command in copied.commands),
    ]

    parts = paragraphs(
        f"# {_title(failure)}",
        often,
        evidence(files, [violation for violation in violations if kind(violation) == failure]),
        f"To reproduce the failure, unpack the attached {FOLDER}.zip and run `sh {FOLDER}/{REPEAT}`. The script "
        "installs the same version of raftlab into that directory and starts the nodes on your machine. "
        f"`{RUN}/report.html` shows the run described above.",
        folded("Versions and node commands", setup),
        folded(FILE, (folder / SERVER / FILE).read_text(encoding="utf-8").splitlines(), "yaml"),
    )
    return f"{parts}\n"


def _hide_paths(folder: Path) -> None:
    """Remove local paths from the output of the lab and the nodes."""
    for path in (folder / RUN).iterdir():
        text = path.read_text(encoding="utf-8", errors="surrogateescape")
        path.write_text(_without_paths(text, folder), encoding="utf-8", errors="surrogateescape")


def _without_paths(text: str, folder: Path) -> str:
    text = text.replace(str(folder.resolve()), ".")
    home = str(Path.home())
    return text.replace(home, "~") if len(home) > 1 else text
