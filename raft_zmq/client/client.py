"""A synchronous client for scripts and commands.

Writes use a session, which the first write opens, so that a repeated write is applied only once. After a write with an
unknown outcome, the client opens a new session.

Requests of several threads do not wait for each other: each uses a free engine and a free session, or new ones.
"""

from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager
from functools import partial
from itertools import chain
from math import inf
from typing import Any, TypeVar

import msgspec

from raft_zmq import old_names
from raft_zmq.client.calls import Call
from raft_zmq.client.config import ClientConfig, parse_endpoint
from raft_zmq.client.engine import Engine
from raft_zmq.client.member_change import MemberChange
from raft_zmq.client.pool import Pool
from raft_zmq.client.session import NONCE_BYTES, Session, opening
from raft_zmq.client.survey import DEFAULT_SURVEY_S, Surveyed, survey
from raft_zmq.core.membership import Member
from raft_zmq.errors import NotDoneError, OperationError, PeerError, RejectedError, SettingsError
from raft_zmq.host import REAL_HOST, Host
from raft_zmq.wire import client_messages as wire
from raft_zmq.wire import commands

DEFAULT_TIMEOUT_S = 5.0
SCAN_PAIRS = 1000  # that one read returns at most
BOTH_VALUES_BYTES_MAX = 19 << 20  # of a compare-and-swap: one frame must hold them

Output = bytes | bool | int | list[tuple[bytes, bytes]] | None

_SIZES_MAX = {
    "key": commands.KEY_BYTES_MAX,
    "prefix": commands.KEY_BYTES_MAX,
    "after": commands.KEY_BYTES_MAX,
    "value": commands.VALUE_BYTES_MAX,
    "expected": commands.VALUE_BYTES_MAX,
}

_BYTES = (bytes, bytearray, memoryview)

_T = TypeVar("_T")
_encode = msgspec.msgpack.Encoder().encode


class RaftClient(AbstractContextManager["RaftClient"]):
    """A synchronous client for any number of threads. Close it, or use it as a context manager.

    It also works in another process, after a fork or as an argument of `multiprocessing`, with connections of its own.

    Methods that accept `timeout_s` use that of the client by default. All methods raise the same errors:
    - OutcomeUnknownError: no response in time, and a write may or may not take effect.
    - NotDoneError: no response in time, and the request certainly had no effect.
    - RejectedError: a node rejected the request, and a retry does not help.
    - OperationError: the state machine could not execute the operation.
    """

    def __init__(self, config: ClientConfig, *, timeout_s: float = DEFAULT_TIMEOUT_S, host: Host = REAL_HOST) -> None:
        self.config = config
        self.host = host
        self.timeout_s = timeout_s
        self._engines: Pool[Engine] = Pool()
        self._sessions: Pool[Session] = Pool()

    def __exit__(self, *_: object) -> None:
        self.close()

    def __reduce__(self) -> tuple[Callable[..., "RaftClient"], tuple[ClientConfig]]:
        """Recreate the client in a process that `multiprocessing` has started."""
        return partial(type(self), timeout_s=self.timeout_s), (self.config,)

    def close(self) -> None:
        """Close the connections. The sessions expire after their time-to-live."""
        while engine := self._engines.take():
            engine.close()

    @property
    def engine(self) -> Engine:
        """An engine for a program that submits requests itself and has one thread."""
        with self._free_engine() as engine:
            return engine

    @contextmanager
    def _free_engine(self) -> Iterator[Engine]:
        engine = self._engines.take() or Engine(self.config, self.host)
        try:
            yield engine
        finally:
            self._engines.put(engine)

    # The key-value store

    def put(self, key: bytes, value: bytes, *, timeout_s: float | None = None) -> None:
        """Set the key."""
        self.write(commands.Put(key, value), timeout_s=timeout_s)

    def get(self, key: bytes, *, timeout_s: float | None = None) -> bytes | None:
        """Return the value of the key, or None. The read is linearizable: it sees all acknowledged writes."""
        output = self.query(commands.Get(key), timeout_s=timeout_s)
        return None if output is None else _expect(output, bytes)

    def delete(self, key: bytes, *, timeout_s: float | None = None) -> bool:
        """Delete the key. Returns whether it existed."""
        return _expect(self.write(commands.Delete(key), timeout_s=timeout_s), bool)

    def cas(self, key: bytes, expected: bytes | None, value: bytes, *, timeout_s: float | None = None) -> bool:
        """Set the key if its value is `expected` (None: if it does not exist). Returns whether it was set."""
        return _expect(self.write(commands.CompareAndSwap(key, expected, value), timeout_s=timeout_s), bool)

    def append(self, key: bytes, value: bytes, *, timeout_s: float | None = None) -> int:
        """Append to the value of the key. Returns the new length in bytes."""
        return _expect(self.write(commands.Append(key, value), timeout_s=timeout_s), int)

    def incr(self, key: bytes, amount: int = 1, *, timeout_s: float | None = None) -> int:
        """Add to the integer at the key (0 if it does not exist). Returns the new number."""
        return _expect(self.write(commands.Increment(key, amount), timeout_s=timeout_s), int)

    def scan(
        self, prefix: bytes = b"", *, limit: int | None = None, after: bytes = b"", timeout_s: float | None = None
    ) -> list[tuple[bytes, bytes]]:
        """Return all pairs whose key starts with `prefix`, in key order. With `after`, return only later keys.

        The client reads a large result in several parts. A write between two reads may be in the later part only.
        """
        return list(chain.from_iterable(self.scan_parts(prefix, limit=limit, after=after, timeout_s=timeout_s)))

    def scan_parts(
        self, prefix: bytes = b"", *, limit: int | None = None, after: bytes = b"", timeout_s: float | None = None
    ) -> Iterator[list[tuple[bytes, bytes]]]:
        """Yield the result of `scan` in parts, for more data than fits into memory. `timeout_s` is for each part."""
        left, size = inf if limit is None else limit, SCAN_PAIRS
        while left > 0:
            asked = int(min(left, size))
            try:
                pairs = _expect(self.query(commands.Scan(prefix, asked, after), timeout_s=timeout_s), list)
            except OperationError:
                if asked == 1:
                    raise
                size = asked // 2  # the values are too large for one response
                continue
            yield pairs
            if len(pairs) < asked:
                return
            left, after, size = left - asked, pairs[-1][0], min(2 * size, SCAN_PAIRS)

    def query(self, query: commands.Query, *, timeout_s: float | None = None) -> Output:
        """Execute a linearizable read and return its output."""
        _check(query)
        return output_of(self._call(partial(wire.Read, query=_encode(query)), timeout_s).body)

    def write(self, operation: commands.Operation, *, timeout_s: float | None = None) -> Output:
        """Execute an operation once, even if it must be sent several times, and return its output.

        If the session has expired, the client sends the operation again in a new session.
        """
        _check(operation)
        deadline_at = self.host.now_s() + (self.timeout_s if timeout_s is None else timeout_s)
        while True:
            session = self._sessions.take() or self.open_session(timeout_s=self._left_s(deadline_at))
            try:
                output = self.send_command(session.next_command(operation), timeout_s=self._left_s(deadline_at))
            except (NotDoneError, OperationError, RejectedError) as error:
                if isinstance(error, RejectedError) and error.kind == "session_expired":
                    continue
                self._sessions.put(session)
                raise
            self._sessions.put(session)  # not after an unknown outcome
            return output

    def _left_s(self, deadline_at: float) -> float:
        return max(0.0, deadline_at - self.host.now_s())

    def open_session(self, *, timeout_s: float | None = None) -> Session:
        """Open a session for callers that number their writes themselves."""
        session_id = _expect(self.send_command(opening(self.host.random_bytes(NONCE_BYTES)), timeout_s=timeout_s), int)
        return Session(session_id)

    def send_command(self, command: bytes, *, timeout_s: float | None = None) -> Output:
        """Execute an encoded command of a Session and return its output."""
        return output_of(self._call(partial(wire.Write, command=command), timeout_s).body)

    # One node

    def status(self, address: str = "", *, timeout_s: float | None = None) -> wire.NodeStatus:
        """Return the state of the node at that address, or of the leader."""
        return self.ask(wire.Status, wire.NodeStatus, address or self.find_leader(timeout_s=timeout_s), timeout_s)

    def log(
        self, address: str, first_index: int = 1, limit: int = 1000, *, timeout_s: float | None = None
    ) -> list[wire.LogEntry]:
        """Return the log entries of a node from `first_index` on."""
        request = partial(wire.LogRange, first_index=first_index, limit=limit)
        return self.ask(request, list[wire.LogEntry], address, timeout_s)

    def snapshot(self, address: str, *, timeout_s: float | None = None) -> int:
        """Take a snapshot on the node at that address. Returns its index."""
        return self.ask(wire.TakeSnapshot, int, address, timeout_s, retry=False)

    def bootstrap_cluster(self, address: str, *, timeout_s: float | None = None) -> None:
        """Start a new cluster from the node at that address; see BootstrapCluster. Never sent twice."""
        self.ask(wire.BootstrapCluster, type(None), address, timeout_s, retry=False)

    def fault(
        self,
        address: str,
        kind: str,
        peers: Sequence[str] = (),
        share: float = 1.0,
        seconds: float = 0.0,
        *,
        timeout_s: float | None = None,
        **options: Any,
    ) -> None:
        """Inject a fault into the node at that address, with the other fields of InjectFault as options."""
        request = partial(wire.InjectFault, kind=kind, peers=tuple(peers), share=share, seconds=seconds, **options)
        self.ask(request, type(None), address, timeout_s, retry=kind not in wire.PROCESS_FAULTS)

    ask_node = old_names.ask_node

    def survey(self, *, timeout_s: float = DEFAULT_SURVEY_S) -> list[Surveyed]:
        """Return the state of all nodes; the status is None for nodes that do not respond in time."""
        with self._free_engine() as engine:
            return survey(engine, timeout_s)

    def address_of(self, node: str, *, timeout_s: float = DEFAULT_SURVEY_S) -> str:
        """Return the address of a node, given as "host:port", as an id, or as "" for the leader.

        `timeout_s` is the time in which all nodes may respond if the id is unknown.
        """
        if not node:
            return self.find_leader()
        if ":" in node:
            return parse_endpoint(node).address
        address = self.engine.view.resolve(node, "")
        if address:
            return address
        nodes = self.survey(timeout_s=timeout_s)
        for found in nodes:
            if found.node_id == node:
                return found.address
        names = ", ".join(found.name for found in nodes)
        raise SettingsError(f"There is no node {node!r}. Use host:port or one of {names}.")

    # The cluster

    def find_leader(self, *, timeout_s: float | None = None) -> str:
        """Return the address of the leader, after a read that proves its leadership."""
        leader = self._call(partial(wire.Read, query=_encode(commands.Get(b"leader?"))), timeout_s).leader
        assert leader is not None, "the read has a response, so it went to a leader"
        return leader.address

    def change_members(
        self,
        add: Sequence[Member] = (),
        promote: Sequence[str] = (),
        remove: Sequence[str] = (),
        *,
        timeout_s: float | None = None,
    ) -> None:
        """Change the members in one step. Returns when the new configuration is committed."""
        with self._free_engine() as engine:
            MemberChange(add, promote, remove).send(engine, self.timeout_s if timeout_s is None else timeout_s)

    def transfer(self, target: str = "", *, timeout_s: float | None = None) -> str:
        """Transfer leadership to a node ("": any). Returns the id of the new leader. Never sent twice."""
        return self.ask(partial(wire.Transfer, target=target), str, timeout_s=timeout_s, retry=False)

    def ask(
        self,
        request: Callable[[int], wire.DirectRequest],
        kind: type[_T],
        address: str = "",
        timeout_s: float | None = None,
        *,
        retry: bool = True,
    ) -> _T:
        """Send a request to the node at that address, or to the leader, and return the response as `kind`.

        Raises NotLeaderError if that node redirects the request.
        """
        body = self._call(request, timeout_s, address, retry=retry).body
        try:
            return msgspec.msgpack.decode(body, type=kind)
        except msgspec.MsgspecError as error:
            raise PeerError(f"Cannot decode the response of {address or 'the leader'} as {kind}: {error}") from error

    def _call(
        self,
        request: Callable[[int], wire.DirectRequest],
        timeout_s: float | None,
        address: str = "",
        *,
        retry: bool = True,
    ) -> Call:
        """Send a request, and return when it has succeeded."""
        with self._free_engine() as engine:
            call = engine.ask(request, self.timeout_s if timeout_s is None else timeout_s, address=address, retry=retry)
            engine.wait_for(call)
        return call


open_engine = old_names.open_engine


def _check(asked: commands.Operation | commands.Query) -> None:
    """Reject what no node accepts. It would close the connection, or report text instead of bytes after logging it."""
    sizes = {}
    for name, bytes_max in _SIZES_MAX.items():
        data = getattr(asked, name, b"")
        if not isinstance(data, _BYTES) and (name, data) != ("expected", None):
            raise OperationError(f"{name}: expected bytes such as b'text', found {type(data).__name__}")
        sizes[name] = memoryview(data or b"").nbytes
        if sizes[name] > bytes_max:
            raise RejectedError("invalid", f"{name}: expected at most {bytes_max} bytes, found {sizes[name]}")
    if hasattr(asked, "key") and not sizes["key"]:
        raise RejectedError("invalid", "key: expected at least 1 byte, found none")
    if (both := sizes["expected"] + sizes["value"]) > BOTH_VALUES_BYTES_MAX:
        raise RejectedError(
            "invalid", f"expected and value: expected at most {BOTH_VALUES_BYTES_MAX} bytes, found {both}"
        )
    amount = asked.amount if isinstance(asked, commands.Increment) else 0
    if not (isinstance(amount, int) and -(1 << 63) <= amount < 1 << 63):
        raise OperationError(f"amount: expected an integer within 64 bits, found {amount}")


def output_of(body: bytes) -> Output:
    """Return the output in the response to a read or write. Raises OperationError if there is an error instead."""
    try:
        outcome = msgspec.msgpack.decode(body, type=commands.Outcome)
    except msgspec.MsgspecError as error:
        raise PeerError(f"Cannot decode the response of the leader: {error}") from error
    if outcome.error is not None:
        raise OperationError(outcome.error)
    return outcome.output


def _expect(output: Output, kind: type[_T]) -> _T:
    if not isinstance(output, kind):
        raise PeerError(f"The leader returned {type(output).__name__} instead of {kind.__name__}.")
    return output
