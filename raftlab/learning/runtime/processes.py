"""The processes of a student's program: a host that starts the servers, and one process for each server.

The host is raftlab/learning/runtime/host.py. If this process exits for any reason, the host kills its servers and exits
too.
"""

import contextlib
import gc
import os
import re
import select
import signal
import socket
import subprocess
import sys
import tempfile
import time
import weakref
from abc import ABC, abstractmethod
from collections.abc import Collection
from functools import partial
from itertools import islice
from pathlib import Path
from typing import Any

import msgspec

from raft_zmq.errors import SettingsError
from raftlab.base.texts import Text, changed, from_json, said
from raftlab.clusters.linux.process_group import send_signal
from raftlab.learning import Configuration, Entry
from raftlab.learning.runtime.endless import check_failures, did_not_return
from raftlab.learning.runtime.exits import explain_exit
from raftlab.learning.runtime.kinds import RAFT, ClassKind
from raftlab.learning.runtime.languages import reusable_launcher
from raftlab.learning.runtime.limits import (
    CALL_S_MAX,
    EXIT_S_MAX,
    IMPORT_S_MAX,
    LINE_BYTES_MAX,
    LOAD_S_MAX,
    PROCESS_LIMITS,
    RESPONSE_S_MAX,
    environment,
    environment_in,
    link_tools,
)
from raftlab.learning.runtime.program import Channel, Print, ProgramError
from raftlab.learning.runtime.responses import decode, explain_invalid, is_debug_message
from raftlab.learning.runtime.reuse import ProcessPool, ServerInProcess
from raftlab.learning.runtime.watch import student_lines

PROCESSES_MAX = 50  # at this many, crashed servers' processes are reaped before another starts
TRACE = re.compile(b"^(Fatal Python error|Current thread|Stack)")  # faulthandler output
TRACE_LINES_MAX, TRACE_LINE_BYTES_MAX = 200, 10_000
NUMBER_BYTES = 4
PRINTED_BYTES_MAX = 1 << 16  # in one event
READ_BYTES = 1 << 16  # a pipe's capacity; each read would map and unmap a larger buffer
END_OF_SERVER = b"\0"  # see ReusedJvm.java and reused_node.mjs


class Loaded(msgspec.Struct):
    """The host's first message, which reports the result of loading the program."""

    error: Text = Text("")
    died: str = ""  # stack dump, if the host died
    handles: list[str] = []
    methods: dict[str, int] = {}  # the first line of each method


class ProgramHost:
    """The host for one program. `program` is its server class. Raises SettingsError if the file defines none."""

    def __init__(
        self,
        file: Path,
        kind: ClassKind = RAFT,
        *,
        is_class: bool = True,
        scratch: Path | None = None,
        free: bool = False,
        shows_import: bool = False,
    ) -> None:
        """Start the host process, and load the program.

        `scratch` is its working directory. With `shows_import`, what it prints while it loads goes to standard error.
        With `free`, it runs without limits and inherits this process's output and home directory, as on a real node.
        """
        self._output = 2 if free or shows_import else subprocess.DEVNULL  # 2: standard output is for the result
        self._file, self._scratch, self.is_free = file.resolve(), scratch, free
        self.is_class, self._method = is_class, kind.method
        self.name = Text("Your class") if is_class else Text("Your program")
        self.stem = file.stem
        self.has_responded = False  # which shows that the program flushes its output
        self.failures = 0  # timed-out calls and host crashes
        self.decoder: msgspec.json.Decoder[Any] = msgspec.json.Decoder(kind.program.response, dec_hook=from_json)
        self._servers: weakref.WeakSet[ServerProcess] = weakref.WeakSet()
        self._reuses_processes = not is_class and not free and reusable_launcher(self._file).exists()
        self._loaded = self._start()
        if self._loaded.error:
            self.close()
            raise SettingsError(changed(self._loaded.error, lambda part: part.replace(str(self._file), str(file))))
        handles = self._loaded.handles if is_class else self._ask_program()
        self.program: Any = kind.program.of(self._file, self.start_server, handles, self._loaded.methods)

    def _start(self) -> Loaded:
        options = [*([self._method] if self.is_class else []), *(["--free"] if self.is_free else [])]
        file = reusable_launcher(self._file) if self._reuses_processes else self._file
        control, theirs = socket.socketpair()
        home = None if self.is_free else tempfile.TemporaryDirectory(prefix="raftlab-", ignore_cleanup_errors=True)
        if home and not self.is_class:
            link_tools(Path(home.name))
        with theirs:
            process = subprocess.Popen(
                [sys.executable, "-P", "-m", "raftlab.learning.runtime.host", file, *options],
                stdin=theirs.fileno(),
                stdout=self._output,
                stderr=self._output,
                cwd=self._scratch,
                env=environment_in(Path(home.name)) if home else environment(),
                start_new_session=True,
            )
        self._process, self._control = process, control
        self.close = weakref.finalize(self, _end, process, control, home)
        self._started, self._is_interrupted = 0, False
        self._pool = ProcessPool()
        ready = select.poll()
        ready.register(control, select.POLLIN)
        if not ready.poll(LOAD_S_MAX * 1000):
            self.interrupt()
        with control.makefile("rb") as lines:
            text = lines.readline()
            if text.startswith(b"{"):
                return msgspec.json.decode(text, type=Loaded, dec_hook=from_json)
            return Loaded(died=(text + lines.read()).decode(errors="replace"))

    def _ask_program(self) -> list[str]:
        """The optional events (lessons 5 and 6) that a program in another language handles."""
        printed: list[str] = []
        log = [Entry(0, 0, Configuration(("n1",), b""))]
        state = {"me": "n1", "peers": [], "current_term": 0, "voted_for": "", "log": log}
        try:
            server = self.start_server(False, printed.append)
            handles: list[str] = server.ask({"type": "start", **state, "random": 0.5}).handles
        except ProgramError as error:
            self.close()
            raise ProgramError(
                Text(t"{said(error)} It printed: {''.join(printed)}") if printed else said(error)
            ) from None
        return handles

    def start_server(self, watched: bool, report: Print) -> Channel:
        """Start a server, which has a process to itself."""
        if self._loaded.died:
            raise self.explain(self._loaded.died)
        check_failures(self.failures, self.name)
        if self._is_interrupted or self._process.poll() is not None:
            self.close()
            self._loaded = self._start()
        if self._reuses_processes:
            return self._pool.start_server(partial(self._start_process, ReusableProcess, watched), report)
        new_process = ClassProcess if self.is_class else ProgramProcess
        return ServerInProcess(self._start_process(new_process, watched).ask, report)

    def _start_process[Process: ServerProcess](self, new_process: type[Process], watched: bool) -> Process:
        if len(self._servers) >= PROCESSES_MAX:
            gc.collect()
        (their_events, events), (responses, their_responses) = os.pipe(), os.pipe()
        output, their_output = (None, os.dup(2)) if self.is_free else os.pipe()
        theirs = [their_events, their_responses, their_output]
        self._started += 1
        server = new_process(self, Lifetime(self._control, self._started), events, responses, output)
        self._servers.add(server)
        try:
            socket.send_fds(self._control, [watched.to_bytes(NUMBER_BYTES)], theirs)
        except OSError:
            self.failures += 1
            raise ProgramError(Text(t"{self.name} killed the process that starts its servers.")) from None
        finally:
            for descriptor in theirs:
                os.close(descriptor)
        return server

    def interrupt(self) -> None:
        """Kill all processes. Python processes dump their stacks first."""
        self._is_interrupted = True
        send_signal(self._process, signal.SIGPROF if self.is_class else signal.SIGKILL)

    def explain(self, trace: str, has_printed: bool = False) -> ProgramError:
        """Explain why a Python process exited. `trace` is the stack that faulthandler dumped, if any."""
        frames = re.findall(r'File "([^"\n]+)", line (\d+)', trace)
        lines, place = student_lines(((path, int(line)) for path, line in frames), str(self._file))

        crash = re.search("Fatal Python error: .*", trace)
        has_timed_out = "most recent call first" in trace  # without a crash, only a time limit dumps the stack
        if crash:
            problem = Text(t"Your class crashed its process: {crash[0]}.")
        elif has_timed_out:
            self.failures += 1
            problem = did_not_return(self._exceeded_limit_s(), place, may_wait=self._is_interrupted)
        else:
            problem = Text(t"{self.name} exited instead of waiting for the next event.")
            problem = problem if has_printed else Text(t"{problem} {PROCESS_LIMITS}")
        return ProgramError(problem, lines)

    def _exceeded_limit_s(self) -> float:
        """The time limit that the program has exceeded.

        An import has other limits than a call. Only a limit in real time interrupts the host.
        """
        if self._loaded.died:
            return LOAD_S_MAX if self._is_interrupted else IMPORT_S_MAX
        return RESPONSE_S_MAX if self._is_interrupted else CALL_S_MAX


def _end(
    process: subprocess.Popen[bytes], control: socket.socket, home: tempfile.TemporaryDirectory[str] | None
) -> None:
    """Kill all processes that the program has started, and delete its home directory."""
    control.close()
    send_signal(process)
    process.wait()
    if home:
        home.cleanup()


class Lifetime:
    """Has the host end one server, at the latest when this object is garbage collected."""

    def __init__(self, control: socket.socket, number: int) -> None:
        self._control, self._number = control, number.to_bytes(NUMBER_BYTES)
        self.kill = weakref.finalize(self, _kill_server, control, self._number)

    def exit_code(self) -> int | None:
        """End a server that has closed its output. Returns None if its exit code is unknown."""
        if not self.kill.detach():
            return None
        ours, theirs = socket.socketpair()
        with ours, contextlib.suppress(OSError):  # the host has exited, or does not respond
            with theirs:
                socket.send_fds(self._control, [self._number], [theirs.fileno()])
            ours.settimeout(RESPONSE_S_MAX)
            if code := ours.recv(READ_BYTES):
                return int(code)
        return None


class ServerProcess(ABC):
    """The process for one server at a time. It is killed when this object is garbage collected."""

    def __init__(self, host: ProgramHost, lifetime: Lifetime, events: int, responses: int, output: int | None) -> None:
        self._host, self._lifetime = host, lifetime
        weakref.finalize(self, _close, events, responses, output)
        self._events, self._responses, self._output = events, responses, output
        os.set_blocking(events, False)
        self._poll = select.poll()  # `select.select` would fail in a process with more than 1,024 open files
        self._poll.register(responses, select.POLLIN)
        if output is not None:
            self._poll.register(output, select.POLLIN)
        self._received = self._printed = b""
        self._until_s = 0.0  # deadline for the response
        self._event_type = ""
        self._is_interrupted = False

    def ask(self, event: dict[str, Any], report: Print) -> Any:
        """Send an event and return the response. Raises ProgramError."""
        self._until_s = time.monotonic() + RESPONSE_S_MAX
        self._event_type = event["type"]
        try:
            return self._response(self._exchange(msgspec.json.encode(event) + b"\n"))
        finally:
            if self._printed:
                report(self._printed.decode(errors="replace"))
                self._printed = b""

    @abstractmethod
    def _response(self, line: bytes) -> Any:
        """Return the response, given the first line after the event. Raises ProgramError."""

    @abstractmethod
    def _interrupt(self) -> None:
        """Handle a response that is overdue. Raises ProgramError if no further output can be expected."""

    def _exchange(self, event: bytes = b"", bytes_max: int = LINE_BYTES_MAX) -> bytes:
        """Write the event and read the next line, which is unterminated if the server has exited."""
        parts = [self._received]
        size_bytes = 0
        event = self._write(event)
        while b"\n" not in parts[-1] and size_bytes < bytes_max:
            left_s = max(0.0, self._until_s - time.monotonic())
            ready = self._wait(left_s, has_event=bool(event))
            if self._output is not None and self._output in ready:
                self._read_output(self._output)
            if self._responses in ready:
                parts.append(os.read(self._responses, READ_BYTES))
                size_bytes += len(parts[-1])
                if not parts[-1]:
                    break
            elif self._events in ready:
                event = self._write(event)
            elif not ready or not left_s:
                self._interrupt()
        line, end, self._received = b"".join(parts).partition(b"\n")
        return line + end

    def _write(self, event: bytes) -> bytes:
        """Write as much as the pipe takes now, and return the rest."""
        try:
            return event[os.write(self._events, event) :]
        except BlockingIOError:
            return event
        except BrokenPipeError:  # it exited before reading the event, and may have reported why
            return b""

    def _wait(self, limit_s: float, has_event: bool) -> Collection[int]:
        """The descriptors that are ready."""
        if has_event:
            self._poll.register(self._events, select.POLLOUT)
        ready = dict(self._poll.poll(1000 * limit_s))
        if has_event:
            self._poll.unregister(self._events)
        return ready

    def _read_output(self, output: int) -> None:
        text = os.read(output, PRINTED_BYTES_MAX)
        self._keep_printed(text)
        if not text:  # the server has closed it
            self._poll.unregister(output)
            self._output = None

    def _keep_printed(self, text: bytes) -> None:
        self._printed = (self._printed + text)[-PRINTED_BYTES_MAX:]

    def _count_timeout(self) -> Text:
        """Count a timeout as a failure of the program, and describe it."""
        self._host.failures += 1
        return Text(t"{self._host.name} did not respond within {RESPONSE_S_MAX} s.")


class ClassProcess(ServerProcess):
    """The process for a Python class, which dumps its stack when it crashes or is interrupted."""

    def _response(self, line: bytes) -> Any:
        try:
            return self._host.decoder.decode(line)
        except msgspec.DecodeError as error:
            if not (TRACE.match(line) or _is_end_of_output(line)):
                raise ProgramError(explain_invalid(self._host.name, line, error)) from None
        rest = islice(iter(partial(self._exchange, bytes_max=TRACE_LINE_BYTES_MAX), b""), TRACE_LINES_MAX)
        trace = b"".join([line, *rest]).decode(errors="replace")
        raise self._host.explain(trace, bool(self._printed))

    def _interrupt(self) -> None:
        self._host.interrupt()
        if self._is_interrupted:
            raise ProgramError(self._count_timeout())
        self._is_interrupted = True
        self._until_s += RESPONSE_S_MAX


class ProgramProcess(ServerProcess):
    """The process for a program in another language, whose responses may be mixed with debug messages."""

    def _response(self, line: bytes) -> Any:
        line = self._skip_debug_messages(line)
        try:
            response = decode(line, self._host.decoder)
        except (msgspec.DecodeError, UnicodeDecodeError) as error:
            if not _is_end_of_output(line):
                raise ProgramError(explain_invalid(self._host.name, line, error)) from None
            printed = self._printed.decode(errors="replace")
            raise ProgramError(explain_exit(self._lifetime.exit_code(), printed, self._host.stem)) from None
        self._host.has_responded = True
        return response

    def _skip_debug_messages(self, line: bytes) -> bytes:
        """Treat debug messages like standard error, and return the first other line."""
        while is_debug_message(line):
            if self._host.is_free:
                sys.stderr.write(line.decode(errors="replace"))
            else:
                self._keep_printed(line)
            if time.monotonic() > self._until_s:
                self._interrupt()
            line = self._exchange()
        return line

    def _interrupt(self) -> None:
        self._host.interrupt()
        timeout = self._count_timeout()
        event = f"`{self._event_type}`"
        problem = Text(t"{timeout} Look for an infinite loop or a blocking call where it handles the {event} event.")
        if not self._host.has_responded:
            problem = Text(t"{problem} Write one line per event, and flush standard output after each line.")
        raise ProgramError(problem)


class ReusableProcess(ProgramProcess):
    """The process for a program that can run one server after another."""

    _has_failed = False

    def ask(self, event: dict[str, Any], report: Print) -> Any:
        had_failed, self._has_failed = self._has_failed, True
        response = super().ask(event, report)
        self._has_failed = had_failed
        return response

    def reset(self) -> bool:
        """End the server, so that the next event starts a new one. If that fails, kill the process and return False."""
        if self._has_failed or not self._end_server():
            self._lifetime.kill()
            return False
        self._received = self._printed = b""
        return True

    def _end_server(self) -> bool:
        """Discard the server's remaining output. Returns whether the process has confirmed its end in time."""
        until_s = time.monotonic() + EXIT_S_MAX
        is_confirmed = False
        self._write(END_OF_SERVER)
        while (left_s := until_s - time.monotonic()) > 0:
            ready = self._wait(0 if is_confirmed else left_s, has_event=False)
            if self._output is not None and self._output in ready:
                self._read_output(self._output)
            elif self._responses in ready:
                if not (text := os.read(self._responses, READ_BYTES)):
                    return False
                is_confirmed = text.endswith(END_OF_SERVER)
            elif is_confirmed:
                return True
        return False


def _is_end_of_output(line: bytes) -> bool:
    return not line.endswith(b"\n") and len(line) < LINE_BYTES_MAX


def _close(*descriptors: int | None) -> None:
    for descriptor in descriptors:
        if descriptor is not None:
            os.close(descriptor)


def _kill_server(control: socket.socket, number: bytes) -> None:
    with contextlib.suppress(OSError):  # the host has exited
        control.send(number)
