"""The `raftctl lock` command."""

import contextlib
import math
import os
import signal
import subprocess
import sys
import time

import click

from raft_zmq.cli.context import Control, pass_control
from raft_zmq.client.lock import DEFAULT_TTL_S, VALID_SHARE, Lock
from raft_zmq.errors import SettingsError

CHECK_S = 0.1  # polling interval
_ENDING_SIGNALS = (signal.SIGTERM, signal.SIGHUP, signal.SIGINT)


@click.command()
@click.argument("name")
@click.argument("command", nargs=-1, metavar="[-- COMMAND...]")
@click.option(
    "--ttl-s",
    type=click.FloatRange(1, 3600),
    default=DEFAULT_TTL_S,
    help="Time in seconds after which the lock expires if its holder dies.",
)
@click.option(
    "--wait-s",
    type=click.FloatRange(0),
    show_default="no limit",
    help="Maximum time in seconds to wait for the lock.",
)
@pass_control
def lock(control: Control, name: str, command: tuple[str, ...], ttl_s: float, wait_s: float | None) -> None:
    """Run COMMAND while holding the lock NAME.

    COMMAND receives the fencing token in RAFTCTL_LOCK_TOKEN, and raftctl exits with COMMAND's exit code. If the lock
    may have been lost, COMMAND is killed and the exit code is 1. The exit code is also 1 if --wait-s expires. Without
    COMMAND, raftctl prints the token and holds the lock until interrupted.
    """
    for number in _ENDING_SIGNALS:
        signal.signal(number, lambda number, _: sys.exit(128 + number))  # an exception releases the lock
    with control.client().lock(os.fsencode(name), ttl_s=ttl_s, wait_s=math.inf if wait_s is None else wait_s) as held:
        exit_code = _run(command, held) if command else _hold(held)
    sys.exit(exit_code)


def _hold(held: Lock) -> int:
    click.echo(held.token)
    while held.held:
        time.sleep(CHECK_S)
    return 1


def _run(command: tuple[str, ...], held: Lock) -> int:
    """Run the command and return its exit code. It gets its own process group unless it needs the terminal."""
    in_terminal = os.isatty(0)
    environment = {**os.environ, "RAFTCTL_LOCK_TOKEN": str(held.token)}
    try:
        process = subprocess.Popen(command, env=environment, process_group=None if in_terminal else 0)
    except OSError as error:
        raise SettingsError(f"Cannot run {command[0]}: {error.strerror}. Check its name and permissions.") from error

    def send(number: int, _frame: object = None) -> None:
        with contextlib.suppress(ProcessLookupError):
            (os.kill if in_terminal else os.killpg)(process.pid, number)

    for number in _ENDING_SIGNALS:  # the terminal itself sends Ctrl-C to the command
        signal.signal(number, signal.SIG_IGN if in_terminal and number == signal.SIGINT else send)
    while held.held and process.returncode is None:
        _wait(process, min(CHECK_S, held.left_s))
    if process.returncode is None:
        send(signal.SIGTERM)
        _wait(process, (1 - VALID_SHARE) / 2 * held.ttl_s)
        if process.returncode is None or not in_terminal:
            send(signal.SIGKILL)
    exit_code = process.wait()
    return 128 - exit_code if exit_code < 0 else exit_code


def _wait(process: "subprocess.Popen[bytes]", timeout_s: float) -> None:
    with contextlib.suppress(subprocess.TimeoutExpired):
        process.wait(timeout_s)
