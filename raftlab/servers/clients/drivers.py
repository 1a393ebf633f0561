"""The two ways to send an operation to a node: the user's client program, or HTTP."""

import contextlib
import http.client
import os
import re
import select
import subprocess
import threading
import time
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Protocol
from urllib.parse import urlsplit

import msgspec

from raftlab.clusters.linux.process_group import run, send_signal
from raftlab.clusters.programs import environment
from raftlab.servers.clients import certificates
from raftlab.servers.clients.responses import (
    TEXT_MAX,
    HttpResponse,
    ServerAnswer,
    fill,
    is_done,
    is_integer,
    understand,
)
from raftlab.servers.server_yaml.server_format import HttpClient, HttpRequest

REFUSED = "connection refused"
ERRORS = "client.err"  # receives the client programs' stderr
START_S_MIN, START_S_MAX = 1.0, 15.0  # startup allowance for a client program
TIMED_OUT_MAX = 3  # processes per client that may be waiting for unresponsive nodes
CHECK_S = 5.0  # timeout of `ready` and `leader`
STARTING = threading.Lock()  # held during shutdown, so that no thread starts another program
FIELD = re.compile(r"\w+=")  # the start of a form-encoded body


class Driver(Protocol):
    """Sends an operation to one node at a time, and never retries."""

    def ask(self, node: str, op: str, key: str, value: str, timeout_s: float, expected: str = "") -> ServerAnswer:
        """Send an operation to the node at this address. `expected` is the old value for a cas."""

    def disconnect(self) -> None:
        """Drop the open connections, so that a Service can pick another pod."""

    def close(self) -> None:
        """Release all resources."""


class _Reply(msgspec.Struct):
    """A line that the client program prints. `refused` means that the connection was refused, so nothing was sent."""

    ok: bool
    value: str | int | None = None
    swapped: bool | None = None
    refused: bool = False


class ClientProcess:
    """A running instance of the user's client program."""

    def __init__(self, command: Sequence[str], folder: Path) -> None:
        with STARTING, (folder / ERRORS).open("ab") as errors:
            self._process = subprocess.Popen(
                command,
                cwd=folder,
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=errors,
                env=environment(),
                start_new_session=True,
            )
        assert self._process.stdin
        assert self._process.stdout
        self._input, self._output = self._process.stdin, self._process.stdout
        self._line = b""
        self.started_s = time.monotonic()

    def write(self, request: Mapping[str, object]) -> None:
        """Write one line. If the program has exited, there will be no response."""
        with contextlib.suppress(OSError):
            self._input.write(msgspec.json.encode(request) + b"\n")
            self._input.flush()

    def read(self, timeout_s: float) -> bytes | None:
        """Read until the end of the line or EOF; None on timeout."""
        until_s = time.monotonic() + timeout_s
        while not self._line.endswith(b"\n"):
            if not select.select([self._output], [], [], max(0.0, until_s - time.monotonic()))[0]:
                return None
            if not (part := os.read(self._output.fileno(), 1 << 16)):
                break
            self._line += part
        line, self._line = self._line, b""
        return line

    def kill(self) -> None:
        """Kill the program and its descendants."""
        send_signal(self._process)
        with contextlib.suppress(BrokenPipeError):
            self._process.communicate()


class ProgramDriver:
    """Uses the user's client program. While one process waits for an unresponsive node, another serves other nodes."""

    def __init__(self, command: Sequence[str], folder: Path) -> None:
        self._command, self._folder = command, folder
        self._idle: list[ClientProcess] = []
        self._timed_out: list[ClientProcess] = []
        self._start_s = START_S_MAX  # extra time allowed for the first response

    def ask(self, node: str, op: str, key: str, value: str, timeout_s: float, expected: str = "") -> ServerAnswer:
        """Write one line, and read one."""
        request: dict[str, object] = {"node": node, "op": op, "key": key}
        if op == "cas":
            request["expected"] = expected
        if op != "get":
            request["value"] = int(value) if op == "incr" else value

        self._reclaim_timed_out()
        is_new = not self._idle
        running = ClientProcess(self._command, self._folder) if is_new else self._idle.pop()
        began_s = time.monotonic()
        running.write(request)
        line = running.read(timeout_s + (self._start_s if is_new else 0.0))
        if line is None:
            self._timed_out.append(running)
            if len(self._timed_out) > TIMED_OUT_MAX:
                self._timed_out.pop(0).kill()
            return _no_answer("no response in time")
        if not line.endswith(b"\n"):
            running.kill()
            return _no_answer("the client program exited")
        self._idle.append(running)
        if is_new:
            self._start_s = min(START_S_MAX, max(START_S_MIN, 3 * (time.monotonic() - began_s)))
        return _answer_in(line, op)

    def _reclaim_timed_out(self) -> None:
        """Reuse timed-out processes that have since responded. Their late responses are discarded."""
        for running in [*self._timed_out]:
            if (line := running.read(0.0)) is not None:
                self._timed_out.remove(running)
                if line.endswith(b"\n"):
                    self._idle.append(running)
                else:
                    running.kill()

    def disconnect(self) -> None:
        """Kill the idle client processes, because only a new process is certain to connect again.

        Young ones stay, so that restarts take little CPU time.
        """
        for running in [*self._idle]:
            if time.monotonic() > running.started_s + self._start_s:
                self._idle.remove(running)
                running.kill()

    def close(self) -> None:
        """Kill all processes."""
        for running in (*self._idle, *self._timed_out):
            running.kill()


def _no_answer(why: str) -> ServerAnswer:
    return ServerAnswer("unknown", text=why, is_of_node=False)


def _answer_in(line: bytes, op: str) -> ServerAnswer:
    text = line.decode(errors="replace").strip()[:TEXT_MAX]
    try:
        reply = msgspec.json.decode(line, type=_Reply)
    except msgspec.DecodeError:
        return ServerAnswer("unknown", text=text)
    if reply.refused:
        return ServerAnswer("fail", text=REFUSED, is_of_node=False)
    if not reply.ok:
        return ServerAnswer("fail", text=text)
    value = None if reply.value in (None, "") else str(reply.value)
    if (op == "cas" and reply.swapped is None) or (op == "incr" and value is not None and not is_integer(value)):
        return ServerAnswer("unknown", text=text)
    return ServerAnswer("ok", value, text, swapped=reply.swapped)


class Http:
    """Sends the requests that server.yaml describes."""

    def __init__(self, client: HttpClient) -> None:
        self._client = client
        self._connections = _Connections(client.headers)

    def ask(self, node: str, op: str, key: str, value: str, timeout_s: float, expected: str = "") -> ServerAnswer:
        """Send one request."""
        texts = {"node": node, "key": key, "value": value, "expected": expected}
        response = self._connections.send(getattr(self._client, op), texts, timeout_s)
        return understand(self._client, op, key, response) if isinstance(response, HttpResponse) else response

    def disconnect(self) -> None:
        self._connections.close()

    def close(self) -> None:
        self._connections.close()


class _Connections:
    """One HTTP connection to each node."""

    def __init__(self, headers: Mapping[str, str]) -> None:
        self._headers = {name.title(): value for name, value in headers.items()}  # so that they override the defaults
        self._connections: dict[str, http.client.HTTPConnection] = {}

    def send(self, request: HttpRequest, texts: dict[str, str], timeout_s: float) -> HttpResponse | ServerAnswer:
        """Fill in the placeholders and send the request. Returns an Answer if there is no response."""
        url = urlsplit(fill(request.url, texts))
        body = fill(request.body, texts)
        method = request.method or ("POST" if body else "GET")
        connection = self._connect(url.netloc, timeout_s, url.scheme == "https")
        if connection is None:
            return ServerAnswer("fail", text=REFUSED, is_of_node=False)
        try:
            path = f"{url.path or '/'}?{url.query}" if url.query else url.path or "/"
            headers = {"Content-Type": _kind(request.body, body), **self._headers}
            connection.request(method, path, body.encode() or None, headers)
            response = connection.getresponse()
            text = response.read().decode(errors="replace")
        except (OSError, http.client.HTTPException) as error:
            self._connections.pop(url.netloc).close()
            return _no_answer(" ".join(str(error).split()) or type(error).__name__)
        return HttpResponse(url.port, response.status, text, response.getheader("Location", ""))

    def _connect(self, address: str, timeout_s: float, with_tls: bool) -> http.client.HTTPConnection | None:
        """Reuse the connection, or reconnect if the node closed it; None if connecting fails."""
        connection = self._connections.get(address)
        if connection is None or connection.sock is None or select.select([connection.sock], [], [], 0)[0]:
            connection = (
                http.client.HTTPSConnection(address, timeout=timeout_s, context=certificates.context())
                if with_tls
                else http.client.HTTPConnection(address, timeout=timeout_s)
            )
            try:
                connection.connect()
            except OSError:
                return None
            self._connections[address] = connection
        connection.sock.settimeout(timeout_s)
        return connection

    def close(self) -> None:
        """Close the connections."""
        for connection in self._connections.values():
            connection.close()


def _kind(form: str, body: str) -> str:
    """The content type of a body that was rendered from this template."""
    if body[:1] in ("{", "[", '"'):
        return "application/json"
    return "application/x-www-form-urlencoded" if FIELD.match(form) else "text/plain"


def run_check(check: Sequence[str] | HttpRequest, node: str, headers: Mapping[str, str], folder: Path) -> str:
    """Run `ready` or `leader` for the node at this address. Returns its output, or "" if it succeeds."""
    if isinstance(check, HttpRequest):
        with contextlib.closing(_Connections(headers)) as connections:
            response = connections.send(check, {"node": node}, CHECK_S)
        if isinstance(response, ServerAnswer):
            return response.said
        return (
            "" if is_done(check.done, response) else ServerAnswer("unknown", None, response.text, response.status).said
        )
    output, code = run([word.replace("{node}", node) for word in check], CHECK_S, cwd=folder)
    return "" if code == 0 else " ".join(output.split()) or f"exit code {code}"
