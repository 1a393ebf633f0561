"""Drive the Go process (raftlab/learning/mit/go/lessons) that runs instances of a solution."""

import contextlib
import itertools
import json
import os
import re
import select
import subprocess
import tempfile
from pathlib import Path
from typing import Any

import msgspec

from raft_zmq.errors import RaftLabError
from raftlab.base.texts import Text
from raftlab.clusters.linux.process_group import send_signal
from raftlab.learning.runtime.failure import UnreadableError
from raftlab.learning.runtime.limits import (
    PRINTED_CHARACTERS_MAX,
    PRINTED_LINES_MAX,
    PROCESS_LIMITS,
    PROCESS_S_MAX,
    environment_in,
    limited_command,
)

# One thread and a seed make runs as deterministic as Go allows. synctest needs the timers of Go 1.23.
GO_ENVIRONMENT = {"GOMAXPROCS": "1", "GODEBUG": "asynctimerchan=0,randseednop=0", "GOTRACEBACK": "single"}
RESPONSE_S_MAX = 2 * PROCESS_S_MAX  # for a wait that uses no CPU time; the process itself detects a busy loop
TAIL_BYTES = 16 << 10  # of the solution's output
# Only the solution's files have absolute paths. Go reports line 0 for the jump in an empty loop.
FRAME = re.compile(r"^\t(/.+\.go):([1-9]\d*)", re.MULTILINE)
EXIT_NO_JSON = 97
RPC_CHARACTERS_MAX = 300  # in a message
WATCHDOG = "panic: the simulated clock stopped"
RUNNABLE = re.compile(r"goroutine .*\[runn")

Body = dict[str, Any]  # the arguments or the reply of an RPC, by the solution's field names
Lines = list[tuple[str, int]]  # file and line in the solution, then its callers


class Persister(msgspec.Struct, frozen=True):
    """The contents of a Persister."""

    state: bytes = b""
    snapshot: bytes = b""


EMPTY = Persister()


class _Event(msgspec.Struct, kw_only=True, tag=str.lower):
    instance: int
    at_s: float
    disk: Persister = EMPTY  # at that moment; not for instances on the network


class StateChanged(_Event, tag="state"):
    """The result of GetState has changed."""

    term: int
    is_leader: bool


class Started(_Event):
    """Start has returned."""

    index: int
    term: int
    is_leader: bool


class AppliedCommand(_Event, tag="applied"):
    """A command on the apply channel. It is "" if the lessons did not create it."""

    index: int
    command: str


class Restored(_Event):
    """A snapshot on the apply channel, or in the Persister at startup. `content_index` is -1 if it is corrupt."""

    index: int
    content_index: int


class Called(_Event):
    """A scripted instance is waiting for the reply to an RPC."""

    number: int
    to: int
    method: str
    args: Body
    lines: Lines


class Replied(_Event):
    """An RPC handler of a scripted instance has returned."""

    reply: Body
    lines: Lines


class DiskReported(_Event, tag="disk"):
    """The response to a request for the persisted state."""


Event = StateChanged | Started | AppliedCommand | Restored | Called | Replied | DiskReported


class _Response(msgspec.Struct):
    now_s: float
    events: list[Event]
    calls: int
    bytes: int


class CrashError(RaftLabError):
    """The solution panicked or exited. `cause` is Go's message, and `rpc` the last one that it had to handle."""

    def __init__(self, sentence: str, lines: Lines, cause: str = "", rpc: str = "") -> None:
        super().__init__(sentence)
        self.lines = lines
        self.cause = cause or sentence
        self.rpc = rpc


class ClockStoppedError(CrashError):
    """A goroutine of the solution never blocks, or waits for something that is not simulated."""

    def __init__(self, lines: Lines) -> None:
        problem = Text(
            "The simulated clock cannot advance while a goroutine is running. Add a time.Sleep to every busy loop."
        )
        super().__init__(problem, lines)


class GoSimulation:
    """One process with its own clock. Events wait in `events` until the caller takes them. Raises CrashError."""

    def __init__(self, program: Path, seed: int) -> None:
        self._program = program
        self._rpc: tuple[str, Body] = ("", {})  # of the latest request or reply
        self._seed = seed
        self.now_s = 0.0
        self.events: list[Event] = []
        self.calls = self.sent_bytes = 0  # on the network
        self._history: list[bytes] = []
        self._ids = itertools.count(1)

        self._open = contextlib.ExitStack()

    def _start_process(self) -> None:
        """Start the Go process in a temporary folder.

        Requests and responses use dedicated pipes, because a solution may print to stdout.
        """
        self._folder = Path(self._open.enter_context(tempfile.TemporaryDirectory(prefix="raftlab-")))
        requests_in, requests_out = os.pipe()
        responses_in, responses_out = os.pipe()
        self._requests = self._open.enter_context(os.fdopen(requests_out, "wb", buffering=0))
        self._responses = self._open.enter_context(os.fdopen(responses_in, "rb"))

        with (self._folder / "output").open("wb") as output, (self._folder / "crash").open("wb") as crash:
            passed = (requests_in, responses_out, crash.fileno())
            self._process = subprocess.Popen(
                limited_command(*map(str, (self._program, *passed, self._seed))),
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                pass_fds=passed,
                cwd=self._folder,
                env=environment_in(self._folder) | GO_ENVIRONMENT,
                start_new_session=True,
            )

        os.close(requests_in)
        os.close(responses_out)
        self._open.callback(self._process.wait)
        self._open.callback(send_signal, self._process)

    def close(self) -> None:
        self._open.close()

    def fork(self) -> GoSimulation:
        """Another process that has executed the same requests, and can be examined without disturbing this one."""
        copy = GoSimulation(self._program, self._seed)
        with contextlib.ExitStack() as on_error:
            on_error.callback(copy.close)
            for line in self._history:
                copy._exchange(line)
            on_error.pop_all()
        copy.events.clear()
        return copy

    def take(self) -> list[Event]:
        events = self.events
        self.events = []
        return events

    # -- requests ------------------------------------------------------------------------------------------------------

    def make(self, me: int, count: int, disk: Persister = EMPTY, *, networked: bool = False, snapshots: int = 0) -> int:
        """Call Make, and return the instance's ID. Its service takes a snapshot every `snapshots` entries."""
        instance = next(self._ids)
        self._ask(
            "make", instance=instance, me=me, count=count, disk=disk, networked=networked, snapshotEntries=snapshots
        )
        return instance

    def kill(self, instance: int) -> Persister:
        """Crash an instance, and return what it has saved."""
        return self._ask_disk("kill", instance)

    def disk(self, instance: int) -> Persister:
        return self._ask_disk("disk", instance)

    def request(self, instance: int, method: str, args: Body) -> None:
        """Call an RPC handler. `Replied` follows when it returns."""
        self._rpc = (method, args)
        self._ask("request", instance=instance, method=method, body=args)

    def reply(self, call: Called, reply: Body | None) -> None:
        """Complete a call. Without a reply, the call returns false."""
        self._rpc = (call.method, call.args)
        self._ask("reply", call=call.number, body=reply)

    def start(self, instance: int, command: str) -> None:
        """Call Start. `Started` follows when it returns."""
        self._ask("start", instance=instance, command=command)

    def snapshot(self, instance: int, index: int) -> None:
        self._ask("snapshot", instance=instance, index=index)

    def set_conditions(self, **conditions: object) -> None:
        """Set the network's conditions. The names are those of `conditions` in network.go."""
        self._ask("conditions", conditions={name.replace("_", ""): value for name, value in conditions.items()})

    def run(self, seconds: float, *, until_event: bool = True) -> None:
        self._ask("run", seconds=max(seconds, 1e-6), untilEvent=until_event)

    def _ask_disk(self, op: str, instance: int) -> Persister:
        self._ask(op, instance=instance)
        (found,) = (event for event in self.events if isinstance(event, DiskReported))
        self.events.remove(found)
        return found.disk

    def _ask(self, op: str, **fields: object) -> None:
        self._exchange(msgspec.json.encode({"op": op, **fields}) + b"\n")

    def _exchange(self, request: bytes) -> None:
        if not self._history:  # most probes never get a request, and a lesson has thousands of them
            self._start_process()

        self._history.append(request)
        with contextlib.suppress(BrokenPipeError):  # detected below as a missing response
            self._requests.write(request)

        if not select.select([self._responses], [], [], RESPONSE_S_MAX)[0]:
            raise ClockStoppedError([])
        line = self._responses.readline()
        if not line.endswith(b"\n"):
            raise self._crash()

        response = msgspec.json.decode(line, type=_Response)
        self.now_s = response.now_s
        self.calls = response.calls
        self.sent_bytes = response.bytes
        self.events += response.events

    # -- what the solution has printed ---------------------------------------------------------------------------------

    def _crash(self) -> RaftLabError:
        code = self._process.wait()
        if code == EXIT_NO_JSON:
            return UnreadableError(Text("A field in the solution's RPCs cannot be encoded as JSON."))

        report = (self._folder / "crash").read_text(encoding="utf-8", errors="replace")
        if report.startswith(WATCHDOG):
            spinning = (stack for stack in report.split("\n\n") if RUNNABLE.match(stack))
            return ClockStoppedError(next(filter(None, map(_solution_lines, spinning)), []))
        if report:
            # Go writes the first line of a fatal error only to stderr.
            causes = re.findall(r"^(?:panic|fatal error): .*", report + self._end_of_output(), re.MULTILINE)
            cause = (causes or report.splitlines())[0]
            return CrashError(Text(t"The solution crashed: {cause}"), _solution_lines(report), cause, self._last_rpc())

        problem = Text(t"The solution exited with code {code}.")
        return CrashError(Text(t"{problem} {PROCESS_LIMITS}") if code < 0 else problem, [], rpc=self._last_rpc())

    def _last_rpc(self) -> str:
        method, args = self._rpc
        return f"{method} {json.dumps(args):.{RPC_CHARACTERS_MAX}}" if method else "-"

    def _end_of_output(self) -> str:
        """The end of the process's output, including the crash report if there is one."""
        length = TAIL_BYTES + (self._folder / "crash").stat().st_size
        with (self._folder / "output").open("rb") as output:
            output.seek(max(0, output.seek(0, os.SEEK_END) - length))
            return output.read().decode(errors="replace")

    def printed(self, *, keeps_output: bool) -> list[str]:
        """All lines of output or the last ones, excluding any crash report and starting with … if truncated."""
        if not self._history:
            return []

        file = self._folder / "output"
        output = file.read_text(encoding="utf-8", errors="replace") if keeps_output else self._end_of_output()
        text = re.split(r"^(?:panic|fatal error): ", output, maxsplit=1, flags=re.MULTILINE)[0]
        lines = [line[:PRINTED_CHARACTERS_MAX] for line in text.splitlines()]
        return lines if keeps_output or len(lines) <= PRINTED_LINES_MAX else ["…", *lines[-PRINTED_LINES_MAX:]]


def _solution_lines(stack: str) -> Lines:
    return [(file, int(line)) for file, line in FRAME.findall(stack)]
