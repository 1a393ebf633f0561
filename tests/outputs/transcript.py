"""Run the commands of a file as a user would type them, and write what they print below them.

A line that begins with `$ ` is a command for the shell, in an empty folder for each file. In a file whose first line is
`# Numbers vary.`, numbers of the new output that only differ in their digits stay as they were written.
"""

import os
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from itertools import zip_longest
from pathlib import Path

HERE = Path(__file__).parent
FILES = sorted(HERE.glob("*.txt"))
ROOT = HERE.parents[1]
VARY = "# Numbers vary."
PROMPT = "$ "
RUN = re.compile(r"\d{8}T\d{6}Z")  # the time in the name of a run's folder
NUMBER = re.compile(r"\b[0-9a-f]{16}\b|\d+(?:[.,:]\d+)*")
LIMIT_S = 120
COLUMNS = 80


def replay(path: Path) -> str:
    """The file with the present output of its commands."""
    old = path.read_text(encoding="utf-8")
    environment = {
        **os.environ,
        "PATH": f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}",
        "PROJECT": str(ROOT),
        "COLUMNS": str(COLUMNS),
        "LC_ALL": "C.UTF-8",
    }
    parts = []
    with tempfile.TemporaryDirectory() as folder:
        for command, before in commands(old):
            done = subprocess.run(
                ["bash", "-c", command],
                cwd=folder,
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                text=True,
                timeout=LIMIT_S,
            )
            text = done.stdout.replace(str(ROOT), "$PROJECT").replace(folder, "~")
            text = "".join(f"{line.rstrip()}\n" for line in RUN.sub("20260101T000000Z", text).splitlines()).lstrip("\n")
            if old.startswith(VARY):
                text = keep_numbers(before, text)
            parts.append(f"{PROMPT}{command}\n{text}" + (f"(exit code {done.returncode})\n" if done.returncode else ""))
    head = old[: old.index(PROMPT)]
    return head + "\n".join(parts)


def commands(text: str) -> Iterator[tuple[str, str]]:
    """Each command with the output that is written below it."""
    for part in re.split(rf"^{re.escape(PROMPT)}", text, flags=re.MULTILINE)[1:]:
        command, _, output = part.partition("\n")
        yield command, output


def keep_numbers(before: str, now: str) -> str:
    """The new text; lines that differ only in their numbers, and in the spaces beside them, stay as they were."""
    pairs = zip_longest(before.splitlines(keepends=True), now.splitlines(keepends=True), fillvalue="")
    return "".join(old if old and _shape(old) == _shape(new) else new for old, new in pairs if new)


def _shape(line: str) -> str:
    return re.sub(r"[ ─━-]+", " ", NUMBER.sub("0", line)).strip()
