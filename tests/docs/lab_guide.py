"""Read and run the commands of the lab guide."""

import os
import re
import subprocess
import sys
from pathlib import Path

from tests import ROOT

GUIDE, SPANISH_GUIDE = ROOT / "docs" / "learn" / "lab-guide.md", ROOT / "docs" / "es" / "lab-guide.md"
RESTART = "raftctl local up --dir build/local"
PREPARATION = ("make ", "source ", "export ", RESTART)  # the tests run in a prepared environment
NEEDS_KUBERNETES = re.compile(r"kubectl|ansible-playbook|raftlab (kill|log)")


def blocks(path: Path) -> list[list[str]]:
    """The command lines of each code block."""
    found = re.findall(r"^```console\n(.*?)^```", path.read_text(encoding="utf-8"), re.MULTILINE | re.DOTALL)
    return [[line.removeprefix("$ ") for line in block.splitlines()] for block in found]


def to_run(needs_kubernetes: bool) -> list[list[str]]:
    found = [[line for line in block if not line.startswith(PREPARATION)] for block in blocks(GUIDE)]
    return [block for block in found if block and bool(NEEDS_KUBERNETES.search(" ".join(block))) == needs_kubernetes]


def check(line: str, directory: Path, **environment: str) -> str:
    """Run a line. It must fail if the guide says so, and otherwise succeed."""
    path = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
    command = ["timeout", "5", "bash", "-c", line] if "--follow" in line else ["bash", "-c", line]
    environment = {**os.environ, "PATH": path, **environment}
    done = subprocess.run(command, cwd=directory, env=environment, capture_output=True, text=True)
    fails = line.endswith("# fails") or "--follow" in line
    succeeded = bool(done.returncode) == fails and "Traceback" not in done.stderr
    assert succeeded, f"{line}\n{done.stdout}\n{done.stderr}"
    return done.stdout
