"""Recognize a submission that may have lost points because Landlock refused a write.

The kernel reports a refusal only to the program, which may hide it. So an absolute path in the source counts too.
"""

import os
import re
from collections.abc import Iterable, Sequence
from pathlib import Path

from raftlab.base.texts import Text
from raftlab.learning.lessons.explain import ScenarioResult

REFUSAL = re.compile(r"permission ?denied|AccessDenied|cross-device link", re.IGNORECASE)
ABSOLUTE_PATH = re.compile(rb"""["'`](?!/dev/(?:null|std))(?P<top>/\w+)[\w./-]*""")


def refused_write(results: Sequence[ScenarioResult], problem: str, sources: Iterable[Path]) -> str:
    """A sentence with the evidence, or "". `problem` says why some scenarios have no result."""
    failed = [(result.failure.problem, *result.printed) for result in results if result.failure]
    if not failed and not problem:
        return ""

    refusal = REFUSAL.search("\n".join([problem, *map("\n".join, failed)]))
    evidence = _absolute_path(sources) or (refusal[0] if refusal else "")
    if not evidence:
        return ""
    return Text(t"A submission may write only to its own folders, which may have cost this one points ({evidence}).")


def _absolute_path(sources: Iterable[Path]) -> str:
    """The first string in the sources that could name a file on this machine, or ""."""
    for source in filter(Path.is_file, sources):  # the submission may have deleted some
        for found in ABSOLUTE_PATH.finditer(source.read_bytes()):
            if Path(os.fsdecode(found["top"])).exists():
                return os.fsdecode(found[0][1:])
    return ""
