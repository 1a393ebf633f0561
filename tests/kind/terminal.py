"""A shell in which a test enters the manual's commands, one at a time."""

import os
import re
import subprocess
import sys
import time
from pathlib import Path

from tests import ROOT
from tests.kind.release import COMMAND_TIMEOUT_S

KEEP_DEFINITIONS = "set -a; source ./definitions; trap '{ export -p; declare -f; } >definitions' EXIT"
REPEATED = re.compile(r"^(.+?) +# repeat it until .+$")


class CommandFailedError(AssertionError):
    """A command has exited with an error."""


class Terminal:
    """Runs commands in a folder that looks like the checkout. Variables and functions last from one to the next."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        (folder / "definitions").touch()
        for name in ("chart", "examples"):
            (folder / name).symlink_to(ROOT / name)

    def enter(self, command: str) -> str:
        """Run a command, repeatedly if its comment says so, and return its output."""
        print(f"{time.strftime('%X')} $ {command}", flush=True)
        script = REPEATED.sub(r"until \1; do sleep 2; done", command)
        done = subprocess.run(
            ["bash", "-euo", "pipefail", "-c", f"{KEEP_DEFINITIONS}\n{script}"],
            cwd=self.folder,
            env=os.environ | {"PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}"},
            input="",
            capture_output=True,
            text=True,
            timeout=COMMAND_TIMEOUT_S,
        )

        if done.returncode:
            raise CommandFailedError(f"{command}\n{done.stdout}{done.stderr}")
        return done.stdout
