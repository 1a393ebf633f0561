"""Find output lines in which a node under test reports installing a snapshot. Clients cannot observe this."""

import re
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

from raftlab.actions import ENDS_PROCESS
from raftlab.checker.gather import read_output
from raftlab.checker.times import to_unix_s
from raftlab.checker.words import shortened
from raftlab.experiments.situations import Install
from raftlab.experiments.targets import Fault

INSTALLED = re.compile(
    r"\b(install|restor|appl[iy]|receiv|gett)(ed|ing)( \w+){0,2} snapshot\b"
    r"|\bsnapshot[ _](install|restor|appli|receiv)ed",
    re.IGNORECASE,
)
FAILED = re.compile(r"fail|error|reject|ignor|\bnot?\b", re.IGNORECASE)


def find_installs(outputs: Mapping[str, Path], message: str, faults: Sequence[Fault]) -> Iterator[Install]:
    """Find the lines that contain `message`, or one of the usual phrases if it is empty.

    A node that restarts with its data prints the same when it loads its own snapshot, so later lines are ignored.
    """
    restarts = [one for one in faults if one.step.action in ENDS_PROCESS and one.step.action != "lose_disk"]
    for node, path in outputs.items():
        restart_s = min((one.at_s for one in restarts if node in one.nodes), default=float("inf"))
        for line in read_output(path):
            text = line["text"]
            is_install = message in text if message else INSTALLED.search(text) and not FAILED.search(text)
            if is_install and (at_s := to_unix_s(line["ts"])) < restart_s:
                yield Install(at_s, node, shortened(text))
