"""A single client of a server under test, and the history in which all clients record their operations."""

import random
import threading
import time
from collections import deque
from collections.abc import Sequence
from pathlib import Path
from typing import assert_never

import msgspec

from raft_zmq.wire.invocations import Invocation, OperationName
from raftlab.base import steady_clock
from raftlab.base.history import Operation, Output, begin, to_line
from raftlab.servers.clients.drivers import REFUSED, Driver, Http, ProgramDriver
from raftlab.servers.clients.responses import ServerAnswer
from raftlab.servers.clients.service_addresses import pick_address
from raftlab.servers.server_yaml.server_format import Behavior, HttpClient, HttpRequest

HOME_S = 5.0  # timeout at the home node; longer than most servers' own timeouts, so their responses are seen
AWAY_S = 1.0  # timeout at another node, which may be an isolated leader
RETRY_S = 0.05  # after all nodes have rejected an operation
ANSWER_MAX = 200  # characters of a response to record
WRITES_MAX = 1000  # recent writes kept for identifying the leader


class Setup(msgspec.Struct):
    """The nodes' addresses, and how to send them operations: a command's arguments, or HTTP requests.

    Any node may respond at the addresses in `services`. `tidy` is a command that deletes everything the clients wrote,
    using one of the addresses appended to it. The other fields come from server.yaml.
    """

    nodes: dict[str, str]
    client: list[str] | HttpClient
    services: dict[str, str] = {}
    tidy: list[str] = []
    operations: tuple[OperationName, ...] = ()
    rate: float = Behavior().rate
    checks: dict[str, list[str] | HttpRequest] = {}
    recovery_timeout_s: float = Behavior().recovery_timeout_s

    def new_driver(self, folder: Path) -> Driver:
        """Create a new driver. A client program runs in `folder`."""
        return Http(self.client) if isinstance(self.client, HttpClient) else ProgramDriver(self.client, folder)


class ServerHistory:
    """Writes each operation to the file when it finishes, and tracks which nodes respond."""

    def __init__(self, path: Path, written: set[str]) -> None:
        self.path, self.folder = path, path.parent
        self._written = written  # the keys of all histories
        self._file = path.open("ab", buffering=0)
        self._lock = threading.Lock()
        self.answered_s: dict[str, float] = {}  # when each node last responded
        self.acknowledged_s: dict[str, float] = {}  # when it last acknowledged a write
        self.writes: deque[tuple[str, float, float]] = deque(maxlen=WRITES_MAX)  # the node, the start and the duration
        self.values: dict[str, str] = {}  # the argument of the last acknowledged write, by key
        self.last_key = ""  # of the last acknowledged write

    def now_ns(self) -> int:
        """Unix time."""
        return steady_clock.now_ns()

    def close(self) -> None:
        self._file.close()

    def note(self, node: str, answer: ServerAnswer) -> None:
        """Record that the node has just responded, unless the response is an error."""
        if answer.result != "unknown" and answer.text != REFUSED:
            self.answered_s[node] = self.now_ns() / 1e9

    def add(self, begun: Operation, node: str, answer: ServerAnswer) -> None:
        """Record an operation that has just finished."""
        ended = finish(begun, node, answer, self.now_ns())
        with self._lock:
            self._file.write(to_line(ended))
            if ended.is_write:
                self._written.add(ended.key)
            self.note(node, answer)
            if ended.result == "ok" and not ended.changed_nothing:
                self.acknowledged_s[node] = ended.end / 1e9
                self.values[ended.key], self.last_key = str(ended.value), ended.key
                self.writes.append((node, ended.call / 1e9, (ended.end - ended.call) / 1e9))


def finish(begun: Operation, node: str, answer: ServerAnswer, end_ns: int) -> Operation:
    """Complete the operation with the node's response."""
    return msgspec.structs.replace(
        begun,
        return_=None if answer.result == "unknown" else end_ns,
        result=answer.result,
        output=_output(begun.op, answer) if answer.result == "ok" else None,
        node=node,
        answer="" if begun.op == "get" and answer.value is not None else answer.said[:ANSWER_MAX],
    )


def _output(op: OperationName, answer: ServerAnswer) -> Output:
    """The operation's output; UNSET if other servers need not return what this project's store does."""
    match op:
        case "get":
            return answer.value
        case "cas":
            return answer.swapped
        case "incr" if answer.value is not None:
            return int(answer.value)
        case "incr" | "append":
            return msgspec.UNSET
        case "put" | "delete":
            return None
        case _:
            assert_never(op)


class ServerClient:
    """A closed-loop client: it sends the next operation after receiving the previous response.

    Like an application, a client of a Service knows no other address, and connects again unless an operation
    succeeds. The nodes in `without` are never contacted.
    """

    def __init__(self, name: str, home: str, setup: Setup, history: ServerHistory, without: Sequence[str] = ()) -> None:
        self._name, self._home, self._history, self._without = name, home, history, without
        self._service, self._rng = setup.services.get(home, ""), random.Random(name)
        self._addresses = {home: pick_address(self._service, self._rng)} if self._service else setup.nodes
        self._driver = setup.new_driver(history.folder)
        self._number = 0
        self._accepting = home  # the node that executed the last operation
        self._avoided: str | None = None  # a node that did not respond is skipped for one turn

    def execute(self, op: OperationName, key: str) -> ServerAnswer:
        """Try the home node, then the others until one accepts. Each attempt is recorded as a separate operation."""
        answer = ServerAnswer("fail")
        nodes = (self._home, self._accepting, *self._addresses)
        order = [node for node in dict.fromkeys(nodes) if node not in self._without]
        avoided, self._avoided = self._avoided, None
        for node in [node for node in order if node != avoided] or order:
            answer = self.ask(node, op, key)
            if answer.result == "ok":
                self._accepting = node
            elif answer.result == "unknown":
                self._avoided = node
            if answer.result != "fail":
                return answer
        time.sleep(RETRY_S)
        return answer

    def read_elsewhere(self, key: str, rng: random.Random) -> None:
        """Read the key at a node other than the one that has just executed this client's operation."""
        if others := [node for node in self._addresses if node != self._accepting]:
            self.ask(rng.choice(others), "get", key)

    def agree(self, key: str) -> bool:
        """Read the key from every node. Returns whether those that serve reads have the same value."""
        answers = [self.ask(node, "get", key) for node in self._addresses]
        return len({answer.value for answer in answers if answer.result == "ok"}) < 2

    def ask(self, node: str, op: OperationName, key: str) -> ServerAnswer:
        """Send an operation to one node. Each written value is unique, and a cas expects the last one."""
        self._number += 1
        unique = f"{self._name}.{self._number}"
        value = {"get": None, "incr": 1, "append": f"{unique}_"}.get(op, unique)
        assert value is None or isinstance(value, str | int)
        expected = self._history.values[key] if op == "cas" else None
        begun = begin(self._name, self._number, Invocation(op, key, value, expected), self._history.now_ns())
        timeout_s = HOME_S if node == self._home else AWAY_S
        answer = self._driver.ask(self._addresses[node], op, key, str(value or ""), timeout_s, expected or "")
        self._history.add(begun, node, answer)

        if self._service and answer.result != "ok":
            self._driver.disconnect()
            self._addresses[node] = pick_address(self._service, self._rng)
        return answer

    def close(self) -> None:
        self._driver.close()
