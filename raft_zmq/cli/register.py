"""The `raftctl register` command."""

import math
import os
import signal
import subprocess
import sys

import click

from raft_zmq.cli.context import GlobalOptions, pass_control
from raft_zmq.cli.lock import ttl_option
from raft_zmq.cli.supervisor import FROM_KEYBOARD, handle_signals
from raft_zmq.errors import SettingsError
from raft_zmq.waiting import wait


@click.command()
@click.argument("key", type=os.fsencode)
@click.argument("value", type=os.fsencode)
@click.argument("command", nargs=-1, metavar="[-- COMMAND...]")
@ttl_option(help="Time in seconds after which the key is deleted if raftctl dies.")
@pass_control
def register(control: GlobalOptions, key: bytes, value: bytes, command: tuple[str, ...], ttl_s: float) -> None:
    """Keep KEY set to VALUE while COMMAND runs.

    raftctl puts the key again after an outage, an expiry or a delete, and never stops COMMAND. It forwards signals to
    COMMAND, and exits with its exit code. While another process has registered KEY, the key keeps that one's value.
    Without COMMAND, raftctl runs until interrupted.
    """
    handle_signals(lambda number: sys.exit(128 + number))  # an exception deletes the key
    with control.client().register(key, value, ttl_s=ttl_s):
        exit_code = _run(command) if command else wait(lambda: 0, math.inf, 60.0)
    sys.exit(exit_code)


def _run(command: tuple[str, ...]) -> int:
    """Run the command, and return its exit code as a shell reports it."""
    signals: list[int] = []
    handle_signals(signals.append)
    signal.signal(signal.SIGCHLD, signal.SIG_DFL)  # if it is ignored, exit codes are lost
    try:
        process = subprocess.Popen(command, close_fds=False)
    except OSError as error:
        raise SettingsError(f"Cannot run {command[0]}: {error.strerror}. Check its name and permissions.") from error

    def forward(number: int) -> None:
        if not (os.isatty(0) and number in FROM_KEYBOARD):  # the terminal sends those to the command itself
            process.send_signal(number)

    handle_signals(forward)
    for number in signals:
        process.send_signal(number)
    code = process.wait()
    return 128 - code if code < 0 else code
