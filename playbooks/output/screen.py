"""One line for each step, with its messages and its error."""

import os
import re
import sys
import textwrap
import time
from pathlib import Path
from typing import TextIO

from rich.console import Console
from rich.progress import Progress, SpinnerColumn, TextColumn, TimeElapsedColumn
from rich.text import Text

from playbooks.output.follower import Follower

LOG = Path("build/ansible.log")
COLUMNS = 80  # used if there is no terminal and COLUMNS is not set
# The target, the command for a backup, or an indented command, alone or after a label as in "Next steps"
UNBROKEN_LINE = re.compile(r" {2}Target: |.* To (restore|unpack) it: | {4}(\S*ansible-playbook |\w+( \w+)+ {2,}\S)")
# It names no command, because `make lab` without this run's options would delete the data.
INTERRUPTED = "Interrupted. To try again, run the same command with the same options."


class Screen:
    """Prints the steps. On a terminal, a spinner shows the current task and its duration."""

    def __init__(self, is_check: bool) -> None:
        self._mark = ("~", "yellow") if is_check else ("✓", "green")
        self._console = Console(file=unlocked_stdout(), highlight=False)
        self._is_terminal = self._console.file.isatty()  # with FORCE_COLOR, rich takes a pipe for a terminal
        self._progress: Progress | None = None
        self._follower: Follower | None = None
        self._name = ""
        self._started_s = 0.0
        self.has_work = False
        self.has_failed = False
        self.after_interruption = ""  # what the step leaves behind
        self.messages: list[str] = []

    def start_step(self, name: str) -> None:
        """Show that a step has started."""
        self._name = name
        self._started_s = time.monotonic()
        self.has_work = False
        self.has_failed = False
        self.messages = []

        columns = (
            SpinnerColumn(),
            TextColumn("{task.description}"),
            TimeElapsedColumn(),
            TextColumn("{task.fields[now]}"),
        )
        self._progress = Progress(*columns, console=self._console, transient=True, disable=not self._is_terminal)
        self._progress.add_task(f"{name:<32}", total=None, now="")
        self._progress.start()
        self._follower = Follower(self.print)

    def show_task(self, name: str) -> None:
        """Show the step's current task."""
        if self._progress:
            self._progress.update(self._progress.task_ids[0], now=name)

    def end_step(self, error: str = "") -> None:
        """Print a step's line, messages and error. A step that did nothing prints nothing."""
        if not self._progress or not self._follower:
            return
        self._follower.stop()
        self._progress.stop()
        self._progress = None
        if self.has_work or error:
            mark, style = ("✗", "red") if error or self.has_failed else self._mark
            duration = f"{time.monotonic() - self._started_s:6.1f} s"
            self._console.print(Text.assemble((mark, style), f" {self._name:<32}", (duration, "dim")))
        self.show_messages()
        if error:
            self.print(error, "red")
            self._console.print(f"\nThe output of all tasks is in {LOG}.")

    def show_messages(self) -> None:
        """Print the messages that the step has collected so far."""
        while self.messages:
            self.print(self.messages.pop(0))

    def interrupt(self) -> None:
        """Report a step that did not finish."""
        if self._progress:
            self.end_step(f"{INTERRUPTED} {self.after_interruption}".strip())

    def print(self, text: str, style: str = "", indent: str = "  ") -> None:
        """Print text within the width of the terminal."""
        width = self._console.width if self._is_terminal or "COLUMNS" in os.environ else COLUMNS
        for line in text.splitlines() or [""]:
            self._console.print(Text(wrap(indent + line, width), style), soft_wrap=True)


def unlocked_stdout() -> TextIO:
    """Open standard output a second time, for the threads of the spinner and the Follower.

    Each Display, including LogFile, adds its lock to sys.stdout. Those threads would take these locks and the console's
    in the opposite order to Ansible, and deadlock with one of its messages, such as the one after Ctrl-C.
    """
    return open(sys.stdout.fileno(), "w", encoding=sys.stdout.encoding, errors="replace", closefd=False)


def wrap(line: str, width: int) -> str:
    """Break a long line between words. A command in backticks stays whole, so that it can be copied."""
    if UNBROKEN_LINE.match(line):
        return line

    indent = line[: len(line) - len(line.lstrip())]
    line = re.sub("`[^`]+`", lambda code: code[0].replace(" ", "\0"), line)
    wrapped = textwrap.fill(line, width, subsequent_indent=indent, break_long_words=False, break_on_hyphens=False)
    return wrapped.replace("\0", " ")
