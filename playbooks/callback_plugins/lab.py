"""Concise Ansible output: one line per step (a play), plus messages and errors.

Ansible's own output goes to build/ansible.log. With `ansible-playbook -v` or without rich, it goes to the screen.
"""

from __future__ import annotations  # before Python 3.14, a missing CallbackTaskResult would stop the import

import atexit
import os
import sys
import textwrap
from collections.abc import Iterator
from importlib.util import find_spec
from pathlib import Path

from ansible import context
from ansible.errors import AnsibleError
from ansible.executor.stats import AggregateStats
from ansible.playbook.play import Play
from ansible.playbook.task import Task
from ansible.playbook.task_include import TaskInclude
from ansible.plugins.callback.default import CallbackModule as AnsibleOutput
from ansible.utils.display import Display

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))  # this checkout, even if another one is installed

from playbooks.output.failures import describe_failure
from playbooks.output.follower import OUTPUT

try:
    from ansible.executor.task_result import CallbackTaskResult

    IS_SUPPORTED = True
except ImportError:  # vars_plugins/lab_defaults.py rejects this version before the first task, and names the fix
    IS_SUPPORTED = False

HAS_RICH = find_spec("rich") is not None  # an Ansible that was installed apart from the lab may lack it
if HAS_RICH:
    from playbooks.output.screen import LOG, Screen

DOCUMENTATION = """
name: lab
type: stdout
short_description: One line per step
description: Prints a line for each play, the messages of debug tasks, and errors. A file gets the rest.
extends_documentation_fragment: [default_callback, result_format_callback]
"""

NO_TASK = "No task matched, so nothing was done. Check --tags, --skip-tags and --limit."
DEBUG_ACTIONS = ("debug", "ansible.builtin.debug", "ansible.legacy.debug")


class CallbackModule(AnsibleOutput):
    """Passes each event to the base class, which writes to the log file, and prints a summary."""

    CALLBACK_NAME = "lab"

    def __init__(self) -> None:
        super().__init__()
        self._screen: Screen | None = None
        self._error = ""
        self._item_error = ""  # of the first failed item of the current loop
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
        if not isinstance(result.task, TaskInclude) and result.task.action != "ansible.builtin.set_fact":
            self._ran_a_task = True
            if self._screen:
                self._screen.has_work = True
                if result.task.action in DEBUG_ACTIONS:
                    self._screen.messages.extend(self._debug_messages(result))
                    if result.task.vars.get("lab_show_at_once"):  # it announces a change or a long wait
                        self._screen.show_messages()
        super().v2_runner_on_ok(result)

    def _debug_messages(self, result: CallbackTaskResult) -> Iterator[str]:
        """Yield the `msg` or the `var` of a debug task, for each item if it has a loop."""
        is_loop = result.task.loop or result.task.loop_with
        for item in result.result.get("results", []) if is_loop else [result.result]:
            if "skip_reason" in item:
                continue
            if "msg" in item:
                yield from map(str, item["msg"] if isinstance(item["msg"], list) else [item["msg"]])
            else:
                variable = dict(item)
                self._clean_results(variable, result.task.action)
                yield textwrap.dedent(self._dump_results(variable)).strip()

    def v2_runner_item_on_failed(self, result: CallbackTaskResult) -> None:
        """Keep the item's error, because the result of the whole loop does not say which items have failed."""
        self._item_error = self._item_error or describe_failure(result.task, result.result)
        super().v2_runner_item_on_failed(result)

    def v2_runner_on_failed(self, result: CallbackTaskResult, ignore_errors: bool = False) -> None:
        """Keep the error. A rescue section may handle it, or replace it with a better one."""
        self._keep_error(result)
        if ignore_errors and self._screen:  # the run goes on to collect the logs, and ends with the error
            self._screen.has_failed = True
        super().v2_runner_on_failed(result, ignore_errors)

    def v2_runner_on_unreachable(self, result: CallbackTaskResult) -> None:
        """Keep the error. Ansible also reports localhost as unreachable if it cannot write temporary files."""
        self._keep_error(result)
        super().v2_runner_on_unreachable(result)

    def _keep_error(self, result: CallbackTaskResult) -> None:
        self._error = self._item_error or describe_failure(result.task, result.result)
        self._item_error = ""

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
