"""Concise Ansible output: one line per step (a play), plus messages and errors.

Ansible's own output goes to build/ansible.log. With `ansible-playbook -v` or without rich, it goes to the screen.
"""

from __future__ import annotations

import atexit
import os
import re
import sys
import textwrap
import threading
import time
from collections.abc import Callable, Iterator
from importlib.util import find_spec
from pathlib import Path
from typing import Any, TextIO

from ansible import context
from ansible.errors import AnsibleError
from ansible.executor.stats import AggregateStats
from ansible.playbook.play import Play
from ansible.playbook.task import Task
from ansible.playbook.task_include import TaskInclude
from ansible.plugins.callback.default import CallbackModule as AnsibleOutput
from ansible.utils.display import Display

try:
    from ansible.executor.task_result import CallbackTaskResult

    IS_SUPPORTED = True
except ImportError:  # vars_plugins/lab_defaults.py rejects this version before the first task, and names the fix
    IS_SUPPORTED = False

HAS_RICH = find_spec("rich") is not None  # an Ansible that was installed apart from the lab may lack it
if HAS_RICH:
    from rich.console import Console
    from rich.progress import Progress, SpinnerColumn, TextColumn, TimeElapsedColumn
    from rich.text import Text

DOCUMENTATION = """
name: lab
type: stdout
short_description: One line per step
description: Prints a line for each play, the messages of debug tasks, and errors. A file gets the rest.
extends_documentation_fragment: [default_callback, result_format_callback]
"""

LOG = Path("build/ansible.log")
OUTPUT = Path("build/output.log")  # what a long task writes here, to $LAB_PROGRESS, is streamed to the screen
POLL_S = 0.2
COLUMNS = 80  # used if there is no terminal and COLUMNS is not set
NO_TASK = "No task matched, so nothing was done. Check --tags, --skip-tags and --limit."
# The target, the command for a backup, or an indented command, alone or after a label as in "Next steps"
UNBROKEN_LINE = re.compile(r" {2}Target: |.* To (restore|unpack) it: | {4}(\S*ansible-playbook |\w+( \w+)+ {2,}\S)")
# It names no command, because `make lab` without this run's options would delete the data.
INTERRUPTED = "Interrupted. To try again, run the same command with the same options."
DEBUG_ACTIONS = ("debug", "ansible.builtin.debug", "ansible.legacy.debug")
EVIDENCE_LINES = 20  # lines shown from the end of a failed command's output
LOOKUP_FAILED = "The lookup plugin 'lab_values' failed: "
FAILED_PULL = re.compile(
    r"""command\ "docker\ pull                      # kind
      | Unable\ to\ find\ image .* \n .* Error      # docker create
      | >\ \[internal\]\ load\ metadata\ for        # BuildKit, in its summary of the failed step
      | Step\ \S+\ :\ FROM\ .* \s* \Z               # the classic builder, whose output ends with that step
    """,
    re.VERBOSE,
)
PULL_ADVICE = (
    "Docker could not pull an image. If the registry limits the pulls from your network, run `docker login`. "
    "Otherwise, check the image's name, the connection, and the proxy in Docker's own settings. Then try again.\n"
    "To run the lab without images, set LAB_PLATFORM=local."
)


class CallbackModule(AnsibleOutput):
    """Passes each event to the base class, which writes to the log file, and prints a summary."""

    CALLBACK_NAME = "lab"

    def __init__(self) -> None:
        super().__init__()
        self._screen: Screen | None = None
        self._error = ""
        self._is_check = bool(context.CLIARGS.get("check"))
        self._ran_a_task = False
        if self._display.verbosity == 0 and HAS_RICH and IS_SUPPORTED:
            self._display = LogFile(LOG)
            self._screen = Screen(self._is_check)
            os.environ["LAB_PROGRESS"] = str(OUTPUT.absolute())
            atexit.register(self._screen.interrupt)  # Ansible sends no event after Ctrl-C

    def v2_playbook_on_play_start(self, play: Play) -> None:
        """Start a step."""
        super().v2_playbook_on_play_start(play)
        if self._screen:
            self._screen.end_step()
            self._screen.start_step(play.get_name())
            self._screen.after_interruption = play.vars.get("lab_after_interruption", "")

    def v2_playbook_on_task_start(self, task: Task, is_conditional: bool) -> None:
        """Show the step's current task."""
        super().v2_playbook_on_task_start(task, is_conditional)
        if self._screen:
            self._screen.show_task(task.name)

    def v2_runner_on_ok(self, result: CallbackTaskResult) -> None:
        """Keep the message of a debug task for the end of the step, unless it has `lab_show_at_once`."""
        if not isinstance(result.task, TaskInclude) and "always" not in result.task.tags:
            self._ran_a_task = True
            if self._screen:
                self._screen.has_work = True
                facts = result.result.get("ansible_facts", {})
                self._screen.in_background = facts.get("kind_cluster_in_background", self._screen.in_background)
                if result.task.action in DEBUG_ACTIONS:
                    self._screen.messages.extend(self._debug_messages(result))
                    if result.task.vars.get("lab_show_at_once"):  # it announces a change or a long wait
                        self._screen.show_messages()
        super().v2_runner_on_ok(result)

    def _debug_messages(self, result: CallbackTaskResult) -> Iterator[str]:
        """Yield the `msg` or the `var` of a debug task, for each item if it has a loop."""
        is_loop = result.task.loop or result.task.loop_with
        for item in result.result.get("results", []) if is_loop else [result.result]:
            if item.get("skipped"):
                continue
            if "msg" in item:
                yield str(item["msg"])
            else:
                variable = dict(item)
                self._clean_results(variable, result.task.action)
                yield textwrap.dedent(self._dump_results(variable)).strip()

    def v2_runner_on_failed(self, result: CallbackTaskResult, ignore_errors: bool = False) -> None:
        """Keep the error. A rescue section may handle it, or replace it with a better one."""
        self._error = describe_failure(result.task, result.result)
        if ignore_errors and self._screen:  # the run goes on to collect the logs, and ends with the error
            self._screen.has_failed = True
        super().v2_runner_on_failed(result, ignore_errors)

    def v2_runner_on_unreachable(self, result: CallbackTaskResult) -> None:
        """Keep the error. Ansible also reports localhost as unreachable if it cannot write temporary files."""
        self._error = describe_failure(result.task, result.result)
        super().v2_runner_on_unreachable(result)

    def v2_playbook_on_stats(self, stats: AggregateStats) -> None:
        """End the last step with its error, or the run with a summary."""
        super().v2_playbook_on_stats(stats)
        failed = stats.failures or stats.dark
        if not self._screen:
            if not failed and not self._ran_a_task:
                self._display.warning(NO_TASK)
            return
        self._screen.end_step(self._error if failed else "")
        if not failed:
            counts = f"ok={sum(stats.ok.values())} changed={sum(stats.changed.values())}"
            summary = f"Check mode, nothing was changed: {counts}" if self._is_check else f"Done: {counts}"
            self._screen.print(summary if self._ran_a_task else NO_TASK, indent="")


class LogFile(Display):
    """Redirects Ansible's normal output to a file."""

    def __init__(self, path: Path) -> None:
        super().__init__()
        try:
            path.parent.mkdir(exist_ok=True)
            self._file = path.open("w", encoding="utf-8", buffering=1)
        except OSError as error:
            raise AnsibleError(
                f"Cannot write {path.absolute()}: {error.strerror}. Run the lab in a directory that you can write to."
            ) from None

    def display(self, msg: str, *_: object, screen_only: bool = False, **__: object) -> None:
        """Write a message."""
        if not screen_only:
            self._file.write(f"{msg}\n")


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
        self.in_background = ""  # what continues after any failure, even that of a later step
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
            if self.in_background:
                self.print(self.in_background)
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


class Follower:
    """Streams the lines that a task writes to OUTPUT, until `stop`."""

    def __init__(self, show: Callable[[str], None]) -> None:
        self._show = show
        self._ended = threading.Event()
        OUTPUT.unlink(missing_ok=True)
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def stop(self) -> None:
        """Flush the remaining lines."""
        self._ended.set()
        self._thread.join()

    def _run(self) -> None:
        position = 0
        ended = False
        while not ended:
            ended = self._ended.wait(POLL_S)
            if OUTPUT.exists():
                with OUTPUT.open("rb") as file:
                    file.seek(position)
                    new = file.read()
                complete = new if ended else new[: new.rfind(b"\n") + 1]
                position += len(complete)
                for line in complete.decode(errors="replace").splitlines():
                    self._show(line)


def describe_failure(task: Task, result: dict[str, Any]) -> str:
    """Return the error of a task or of its first failed item. Several steps pull images, so that advice is here."""
    items = result.get("results", [])
    failed = next((item for item in items if item.get("failed") or item.get("unreachable")), result)
    error = _error_of(task, failed)
    is_pull = any(FAILED_PULL.search(str(failed.get(part))) for part in ("msg", "stderr", "stdout"))
    return f"{error}\n\n{PULL_ADVICE}" if is_pull else error


def _error_of(task: Task, failed: dict[str, Any]) -> str:
    """Return a self-explanatory task's message, or the output of a failed module."""
    message = str(failed.get("msg", "")).strip()
    if LOOKUP_FAILED in message:  # the task is merely the first that needs the setting
        return message.partition(LOOKUP_FAILED)[2]
    if task.action in ("ansible.builtin.assert", "ansible.builtin.fail"):
        return message
    if message == "Error executing command.":  # Ansible does not say why
        program = str(failed.get("cmd")).partition(" ")[0]
        return f"{task.name}: {program} is not on PATH. Install it. `make tools` installs kind, helm and kubectl."
    output = str(failed.get("stderr") or failed.get("stdout") or "").splitlines()
    if len(output) > EVIDENCE_LINES:
        output = [f"(the last {EVIDENCE_LINES} of {len(output)} lines)", *output[-EVIDENCE_LINES:]]
    return "\n".join([f"{task.name}: {message}", *output])
