"""The `raftctl lock` command."""

import contextlib
import math
import os
import select
import subprocess
import sys
from functools import partial
from pathlib import Path

import click

from raft_zmq.cli import supervisor
from raft_zmq.cli.context import GlobalOptions, pass_control
from raft_zmq.client.lock import DEFAULT_TTL_S, VALID_SHARE, Lock
from raft_zmq.errors import LockBusyError, LockLostError, SettingsError
from raft_zmq.monotonic import monotonic_s
from raft_zmq.processes import adopt_orphans, descendants
from raft_zmq.waiting import wait

CHECK_S = 0.1  # polling interval

# Without its site module, Python starts sooner, but must be told where this package is.
_ROOT = str(Path(__file__).parents[2])
_SUPERVISOR = f"import sys; sys.path.append({_ROOT!a}); from {supervisor.__name__} import main; main(*sys.argv[1:])"

ttl_option = partial(click.option, "--ttl-s", type=click.FloatRange(1, 3600), default=DEFAULT_TTL_S)
wait_option = click.option(
    "--wait-s", type=click.FloatRange(0), show_default="no limit", help="Maximum time in seconds to wait for the lock."
)
_exit_code_option = partial(click.option, type=click.IntRange(0, 255), default=1)


@click.command()
@click.argument("name")
@click.argument("command", nargs=-1, metavar="[-- COMMAND...]")
@ttl_option(help="Time in seconds after which the lock expires if its holder dies.")
@wait_option
@click.option(
    "--put",
    "pairs",
    type=(os.fsencode, os.fsencode),
    multiple=True,
    metavar="KEY VALUE",
    help="Set KEY once the lock is held. It is deleted when the lock ends. Repeatable.",
)
@_exit_code_option("--busy-exit-code", help="Exit code if another client still holds the lock after --wait-s.")
@_exit_code_option("--lost-exit-code", help="Exit code if the lock may have been lost.")
@pass_control
def lock(
    control: GlobalOptions,
    name: str,
    command: tuple[str, ...],
    ttl_s: float,
    wait_s: float | None,
    pairs: tuple[tuple[bytes, bytes], ...],
    busy_exit_code: int,
    lost_exit_code: int,
) -> None:
    """Run COMMAND while holding the lock NAME.

    COMMAND receives the fencing token in RAFTCTL_LOCK_TOKEN. raftctl forwards signals to COMMAND, and exits with its
    exit code once its background processes have ended too. If the lock may have been lost, or raftctl is killed, they
    are all killed. Without COMMAND, raftctl prints the token and holds the lock until interrupted. For service
    discovery, use `raftctl register`, which never stops COMMAND.
    """
    supervisor.handle_signals(lambda number: sys.exit(128 + number))  # an exception releases the lock
    wait_s = math.inf if wait_s is None else wait_s
    client = control.client()
    try:
        with client.lock(os.fsencode(name), ttl_s=ttl_s, wait_s=wait_s) as held:
            for key, value in pairs:
                client.put(key, value, while_held=held)
            exit_code = _run(command, held) if command else _hold(held)
    except (LockBusyError, LockLostError) as error:
        error.exit_code = busy_exit_code if isinstance(error, LockBusyError) else lost_exit_code
        raise
    sys.exit(exit_code)


def _hold(held: Lock) -> int:
    click.echo(held.token)
    wait(lambda: not held.held, math.inf, CHECK_S)
    return 1


def _run(command: tuple[str, ...], held: Lock) -> int:
    """Run the command and return its exit code."""
    inherited = descendants()  # from a shell that ran `exec raftctl`
    adopt_orphans()
    process, updates, results = _start_supervisor(command, held)

    def update(signal_number: int = 0) -> None:
        with contextlib.suppress(BrokenPipeError):
            os.write(updates, f"{monotonic_s() + held.left_s} {signal_number}\n".encode())

    supervisor.handle_signals(update)
    update()
    while not select.select([results], [], [], CHECK_S)[0]:
        update()
    result = os.read(results, 4096).decode()
    process.wait()
    if not result:  # the supervisor was killed
        supervisor.kill_all(lambda: descendants() - inherited)
        return 128 + abs(process.wait())
    if result == supervisor.LOST:
        raise LockLostError(held.name)
    if not result.isdigit():
        raise SettingsError(f"Cannot run {command[0]}: {result}. Check its name and permissions.")
    return int(result)


def _start_supervisor(command: tuple[str, ...], held: Lock) -> tuple[subprocess.Popen[bytes], int, int]:
    """Start the supervisor that runs the command. Returns its process, and the pipes for updates and results.

    The supervisor has its own process group, so it survives a SIGKILL for the group of raftctl.
    """
    (its_updates, updates), (results, its_results) = os.pipe(), os.pipe()
    arguments = (its_updates, its_results, os.getpgrp() if os.isatty(0) else 0, (1 - VALID_SHARE) / 2 * held.ttl_s)
    for pipe in (its_updates, its_results):
        os.set_inheritable(pipe, True)

    process = subprocess.Popen(
        [sys.executable, "-ISc", _SUPERVISOR, *map(str, arguments), *command],
        env={**os.environ, "RAFTCTL_LOCK_TOKEN": str(held.token)},
        close_fds=False,  # the command gets the descriptors that raftctl inherited, as in `cat <(date)`
        process_group=0,
    )
    os.close(its_updates)
    os.close(its_results)
    return process, updates, results
