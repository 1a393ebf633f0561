"""The host process for a student's program. It loads the class once and forks a process for each server.

python -m raftlab.learning.runtime.host FILE [METHOD] [--free]    standard input: a socket to processes.py

METHOD identifies the class to load. Without it, FILE is a program in another language.
"""

import contextlib
import faulthandler
import gc
import os
import random
import select
import signal
import socket
import sys
from collections.abc import Callable, Iterator
from functools import partial
from io import TextIOWrapper
from pathlib import Path
from typing import Any, NoReturn

import msgspec

from raft_zmq.errors import SettingsError
from raft_zmq.waiting import wait
from raftlab.base.texts import Text, said, to_json
from raftlab.learning.runtime.attributes import Attributes
from raftlab.learning.runtime.kinds import KINDS, describe
from raftlab.learning.runtime.limits import CALL_S_MAX, EXIT_S_MAX, IMPORT_S_MAX, IMPORT_SEED, limit_process
from raftlab.learning.runtime.load import import_class
from raftlab.learning.runtime.printing import Printing
from raftlab.learning.runtime.processes import NUMBER_BYTES, Loaded

Serve = Callable[[bool, int, int], None]  # arguments: whether to trace, event pipe, response pipe

_GRADER_CHECK_INTERVAL_S = 0.5
_EXIT_CHECK_INTERVAL_S = 0.002


def main(file: str, method: str = "", *, is_free: bool = False) -> None:
    """Load the file, and start servers until the lessons close the socket."""
    control = socket.socket(fileno=os.dup(0))
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    assert isinstance(sys.stdout, TextIOWrapper)
    # Output must not be lost in an infinite loop, and no character may fail a scenario.
    sys.stdout.reconfigure(line_buffering=True, errors="backslashreplace")
    if not is_free:
        limit_process()
    serve: Serve = partial(_run_program, file)
    loaded = Loaded()
    if method:
        _dump_stack_on_signal(control.fileno())
        _limit_call(IMPORT_S_MAX)
        random.seed(IMPORT_SEED)
        try:
            with _ending_with_the_grader(control):
                student_class = import_class(Path(file), method)
        except SettingsError as error:
            control.sendall(msgspec.json.encode(Loaded(said(error)), enc_hook=to_json) + b"\n")
            return
        _limit_call(0)
        guest = KINDS[method].guest
        # msgspec analyzes a type at its first use, which each forked server would otherwise repeat.
        msgspec.json.Decoder(Attributes)
        decoder = msgspec.json.Decoder(guest.event)
        serve = partial(_serve, partial(guest, student_class, file), decoder.decode)
        loaded = Loaded(Text(""), "", *describe(student_class))
    control.sendall(msgspec.json.encode(loaded, enc_hook=to_json) + b"\n")
    gc.freeze()
    _start_servers(control, serve)


@contextlib.contextmanager
def _ending_with_the_grader(control: socket.socket) -> Iterator[None]:
    """Kill this process group if the grader exits during the block.

    An import that sleeps uses no CPU time, so it would outlive a grader that has been killed.
    """

    def end_if_closed(*_: object) -> None:
        if select.select([control], [], [], 0)[0]:  # the grader sends nothing until the import has ended
            os.killpg(0, signal.SIGKILL)

    before = signal.signal(signal.SIGALRM, end_if_closed)
    signal.setitimer(signal.ITIMER_REAL, _GRADER_CHECK_INTERVAL_S, _GRADER_CHECK_INTERVAL_S)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)
        signal.signal(signal.SIGALRM, before)


def _start_servers(control: socket.socket, serve: Serve) -> None:
    """Fork a server for each message that carries three pipes.

    Any other message is the number of a server to end. If it carries a socket, the exit code is written there.
    """
    processes: dict[int, int] = {}
    started = 0
    while True:
        number, descriptors, _, _ = socket.recv_fds(control, NUMBER_BYTES, 3)
        if not number:
            os.killpg(0, signal.SIGKILL)
        if len(descriptors) <= 1:
            _end_server(processes.pop(int.from_bytes(number)), *descriptors)
            continue
        started += 1
        processes[started] = os.fork()
        if not processes[started]:
            control.close()
            events, responses, output = descriptors
            os.dup2(output, 1)
            os.dup2(output, 2)
            os.close(output)
            serve(bool(number[-1]), events, responses)
        for descriptor in descriptors:
            os.close(descriptor)


def _end_server(process: int, report: int | None = None) -> None:
    """Kill a server. With `report`, first let it exit by itself, and write its exit code to that socket."""
    if report is not None:
        with os.fdopen(report, "w") as output:
            if (code := _wait_for_exit(process)) is not None:
                output.write(str(code))
                return
    os.kill(process, signal.SIGKILL)
    os.waitpid(process, 0)


def _wait_for_exit(process: int) -> int | None:
    """Return the exit code, or None if the process keeps running."""
    exited, status = wait(partial(os.waitpid, process, os.WNOHANG), EXIT_S_MAX, _EXIT_CHECK_INTERVAL_S, until=any)
    return os.waitstatus_to_exitcode(status) if exited else None


def _run_program(file: str, _watched: bool, events: int, responses: int) -> None:
    os.dup2(events, 0)
    os.dup2(responses, 1)
    os.closerange(3, max(events, responses) + 1)
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)  # Python ignores it, and the program would too
    try:
        os.execv(file, [file])
    except OSError as error:
        print(f"Cannot run {file}: {error.strerror}.", file=sys.stderr)
        os._exit(1)


def _dump_stack_on_signal(descriptor: int) -> None:
    """Dump the stack if a signal kills this process, even inside a built-in function."""
    faulthandler.enable(descriptor, all_threads=False)
    faulthandler.register(signal.SIGPROF, descriptor, all_threads=False, chain=True)


def _limit_call(seconds: float) -> None:
    """Kill this process after this much CPU time; 0 disables the limit."""
    signal.setitimer(signal.ITIMER_PROF, seconds)


def _serve(
    new_guest: Callable[[bool], Any], decode: Callable[[bytes], Any], watched: bool, events: int, responses: int
) -> None:
    """Run one server, until the grader kills it: answer each line of the pipe `events` with a line in `responses`."""
    _dump_stack_on_signal(responses)
    exit_process = _make_exit_raise()
    guest = new_guest(watched)

    try:
        with os.fdopen(events, "rb") as lines, os.fdopen(responses, "wb") as output:
            for line in lines:
                event = msgspec.structs.asdict(decode(line))
                response = _handle_event(guest, event)
                output.write(msgspec.json.encode(response, enc_hook=to_json) + b"\n")
                output.flush()
    finally:
        exit_process(0)  # a forked server must not return to the host's loop


def _make_exit_raise() -> Callable[[int], NoReturn]:
    """Make `os._exit` raise SystemExit, whose traceback shows the student's line. Returns the real function."""
    real_exit = os._exit
    os._exit = sys.exit  # type: ignore[assignment]
    return real_exit


def _handle_event(guest: Any, event: dict[str, Any]) -> Any:
    """Return the response of the student's class, with a limit on its CPU time, and pass on what it prints."""
    _limit_call(CALL_S_MAX)  # until the next event: a waiting process uses no time
    with Printing(sys.stdout.write):
        response = guest.ask(event)

    with contextlib.suppress(Exception):  # the class may have replaced `sys.stdout`
        sys.stdout.flush()
    return response


if __name__ == "__main__":
    options = sys.argv[1:]
    main(*[option for option in options if option != "--free"], is_free="--free" in options)
