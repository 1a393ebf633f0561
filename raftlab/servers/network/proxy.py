"""Carry the messages between a server's nodes, and inject network faults on request.

    python -m raftlab.servers.network.proxy

The first input line is a list of links, and the rest are calls (calls.py). Faults behave as they do in TCP: a cut link
opens no connection, buffers data and delivers it when the link heals, and a lost packet arrives late because it is
retransmitted.
"""

import asyncio
import contextlib
import os
import random
import socket
from collections import deque
from collections.abc import Callable, Coroutine, Sequence
from typing import Any, cast

import msgspec

from raftlab.clusters.calls import open_input, serve
from raftlab.clusters.linux.sockets import Address
from raftlab.servers.network.faults import ActiveFaults, Carrier
from raftlab.servers.network.senders import Senders
from raftlab.servers.server_yaml.addresses import OUTSIDE, ProxyLink

REPEAT_S = 0.2  # Linux's minimum TCP retransmission timeout
HELD_BYTES_MAX = 1 << 20  # per direction of a connection
POLL_S = 0.02
SENDER_POLL_S = 0.1
SENDER_S = 1.0  # a node may connect before the lab knows its PID

CLOSED = b""
END_OF_DATA = b"\0end of data"  # half-close: the sender has finished sending, but still receives


class ProxyNetwork(ActiveFaults):
    """The network conditions, and the streams that they apply to."""

    def __init__(self) -> None:
        super().__init__()
        self.streams: set[ProxyStream] = set()

    def arrival_s(self, sender: str, now_s: float) -> float:
        """The arrival time of a message that is sent now."""
        delay_s, repeat_s = self.delay_s.get(sender, 0.0), REPEAT_S
        while random.random() < self.loss.get(sender, 0.0) and delay_s < 60:
            delay_s += repeat_s
            repeat_s *= 2
        return now_s + delay_s


class ProxyStream:
    """One direction of a connection."""

    def __init__(
        self, network: ProxyNetwork, sender: str, receiver: str, source: ProxySocket, sink: ProxySocket
    ) -> None:
        self._network, self._sender, self._receiver = network, sender, receiver
        self._source, self._sink = source, sink
        self._held: deque[tuple[float, bytes]] = deque()  # arrival time and data
        self._held_bytes = 0
        self._wake: asyncio.TimerHandle | None = None
        network.streams.add(self)

    def send(self, data: bytes) -> None:
        """Accept data from the sender."""
        arrives_s = now_s = asyncio.get_running_loop().time()
        if OUTSIDE not in (self._sender, self._receiver):
            arrives_s = self._network.arrival_s(self._sender, now_s)
            is_broken = data not in (CLOSED, END_OF_DATA) and (arrives_s > now_s or self._is_cut())
            self._network.count(self._sender, self._receiver, is_broken)
        if not self._held and arrives_s <= now_s and not self._is_cut():
            self._deliver(data)
            return
        self._held.append((max(arrives_s, self._held[-1][0] if self._held else 0.0), data))
        self._held_bytes += len(data)
        if self._held_bytes > HELD_BYTES_MAX:
            self._source.pause()
        self.flush()

    def flush(self) -> None:
        """Deliver the data that is due, unless the link is cut."""
        loop = asyncio.get_running_loop()
        if self._wake:
            self._wake.cancel()
            self._wake = None
        while self._held and not self._is_cut():
            arrives_s, data = self._held[0]
            if arrives_s > loop.time():
                self._wake = loop.call_at(arrives_s, self.flush)
                return
            self._held.popleft()
            self._held_bytes -= len(data)
            self._deliver(data)
        if not self._held:
            self._source.resume()

    def _deliver(self, data: bytes) -> None:
        if data == END_OF_DATA:
            self._sink.write_eof()
        elif data == CLOSED:
            self._network.streams.discard(self)
            self._sink.close()
        else:
            self._sink.write(data)

    def _is_cut(self) -> bool:
        return (self._sender, self._receiver) in self._network.cut


class ProxySocket(asyncio.Protocol):
    """One of the two sockets of a connection through the proxy."""

    def __init__(self) -> None:
        self.stream: ProxyStream | None = None  # carries what this end receives
        self.other: ProxySocket | None = None
        self._transport: asyncio.Transport | None = None
        self._early: list[bytes] = []  # received before the other end was connected
        self._has_ended = False  # it has sent EOF

    def join(self, stream: ProxyStream, other: ProxySocket) -> None:
        """Attach the other end once it is connected."""
        self.stream, self.other = stream, other
        self.resume()
        for data in self._early:
            stream.send(data)

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        """Remember the socket."""
        self._transport = cast(asyncio.Transport, transport)
        self._transport.get_extra_info("socket").setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    @property
    def _open(self) -> asyncio.Transport | None:
        """The transport; None once it is closing, including after a failed send."""
        return self._transport if self._transport and not self._transport.is_closing() else None

    @property
    def has_finished(self) -> bool:
        """Whether the connected program will send nothing more."""
        return self._has_ended or not self._open

    def address(self, of: str) -> Address:
        """The address of this socket ("sockname") or of the connected program ("peername")."""
        assert self._transport
        host, port, *_ = self._transport.get_extra_info(of)
        return host, port

    def data_received(self, data: bytes) -> None:
        """Forward the data."""
        if self.stream:
            self.stream.send(data)
        else:
            self._early.append(data)
            if sum(map(len, self._early)) > HELD_BYTES_MAX:
                self.pause()

    def eof_received(self) -> bool:
        """Forward the EOF, but stay open for responses."""
        self._has_ended = True
        self.data_received(END_OF_DATA)
        return True

    def connection_lost(self, _: Exception | None) -> None:
        """Forward the close, subject to network faults."""
        self.data_received(CLOSED)

    def write(self, data: bytes) -> None:
        """Send to this end."""
        if transport := self._open:
            transport.write(data)

    def write_eof(self) -> None:
        """Signal that the other end has finished sending."""
        if self._has_ended:
            self.close()
        elif transport := self._open:
            with contextlib.suppress(OSError):  # this end has just closed the connection
                transport.write_eof()

    def close(self) -> None:
        """Close this end after everything has been sent."""
        if self._transport:
            self._transport.close()

    def pause(self) -> None:
        """Stop reading."""
        if transport := self._open:
            transport.pause_reading()

    def resume(self) -> None:
        """Resume reading."""
        if transport := self._open:
            transport.resume_reading()

    def pause_writing(self) -> None:
        """Apply backpressure to the other end."""
        if self.other:
            self.other.pause()

    def resume_writing(self) -> None:
        """Resume reading from the other end, because this end has caught up."""
        if self.other:
            self.other.resume()


class Listener:
    """The proxy's listening socket for one link. It accepts connections only while the node behind it does."""

    def __init__(self, link: ProxyLink, connect: Callable[[ProxyLink, socket.socket], object]) -> None:
        self._link, self._connect = link, connect
        self._socket = _bound(link)
        self._is_open = False

    async def watch(self) -> None:
        """Start listening as soon as the node does."""
        while not await _listens(self._link):
            await asyncio.sleep(POLL_S)
        self._socket.listen()
        self._is_open = True
        asyncio.get_running_loop().add_reader(self._socket, self._accept)

    def _accept(self) -> None:
        with contextlib.suppress(BlockingIOError, ConnectionAbortedError):  # the client has already disconnected
            self._connect(self._link, self._socket.accept()[0])

    def close(self) -> bool:
        """Stop accepting connections. Returns False if already closed."""
        if not self._is_open:
            return False
        self._is_open = False
        asyncio.get_running_loop().remove_reader(self._socket)
        self._socket.close()
        self._socket = _bound(self._link)
        return True


class Proxy(Carrier):
    """Accepts connections on behalf of the nodes."""

    def __init__(self, links: Sequence[ProxyLink]) -> None:
        self._network = ProxyNetwork()
        self._senders = Senders()
        super().__init__(self._network)
        self._tasks: set[asyncio.Task[None]] = set()
        self._listeners = {link: Listener(link, self._begin) for link in links}
        for listener in self._listeners.values():
            self._run(listener.watch())

    def know(self, nodes: dict[str, int]) -> str:
        """Record each node's PID."""
        self._senders.nodes = nodes
        return ""

    def _flush(self) -> None:
        for stream in list(self._network.streams):
            stream.flush()

    def _begin(self, link: ProxyLink, accepted: socket.socket) -> None:
        self._run(self._join(link, accepted))

    async def _join(self, link: ProxyLink, accepted: socket.socket) -> None:
        """Connect an accepted socket to its target node."""
        loop = asyncio.get_running_loop()
        _, end = await loop.connect_accepted_socket(ProxySocket, accepted)
        sender = link.sender or await self._sender(end)
        if not await self._wait_for_link(sender, link.to, end):
            end.close()
            return
        try:
            _, target = await loop.create_connection(ProxySocket, link.to_host, link.to_port)
        except OSError:
            end.close()
            if self._listeners[link].close():
                await self._listeners[link].watch()
            return
        end.join(ProxyStream(self._network, sender, link.to, end, target), target)
        target.join(ProxyStream(self._network, link.to, sender, target, end), end)

    async def _wait_for_link(self, sender: str, to: str, end: ProxySocket) -> bool:
        """Wait until both directions work, as a TCP handshake does. Returns False if the sender gives up first.

        A connection that opens and stays silent would block a node that handles one TLS handshake at a time.
        """
        directions = {(sender, to), (to, sender)}
        if directions & self._network.cut:
            self._network.count(sender, to, is_broken=True)
        while directions & self._network.cut:
            await asyncio.sleep(POLL_S)
            if end.has_finished:
                return False
        return True

    async def _sender(self, end: ProxySocket) -> str:
        """Identify the node at this end. The lookup runs in a thread, so other traffic keeps flowing."""
        loop = asyncio.get_running_loop()
        until_s = loop.time() + SENDER_S
        ends = end.address("peername"), end.address("sockname")
        while (sender := await asyncio.to_thread(self._senders.find, *ends)) == "" and loop.time() < until_s:
            await asyncio.sleep(SENDER_POLL_S)
        return sender or ""

    def _run(self, work: Coroutine[Any, Any, None]) -> None:
        task = asyncio.create_task(work)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)


def _bound(link: ProxyLink) -> socket.socket:
    """A socket that is bound to the proxy's address but not yet listening."""
    bound = socket.socket(socket.AF_INET6 if ":" in link.host else socket.AF_INET)
    bound.setblocking(False)
    bound.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    bound.bind((link.host, link.port))
    return bound


async def _listens(link: ProxyLink) -> bool:
    """Whether the node accepts connections."""
    try:
        _, writer = await asyncio.open_connection(link.to_host, link.to_port)
    except OSError:
        return False
    writer.close()
    return True


async def main() -> None:
    """Carry messages until the input closes."""
    links, calls = await open_input()
    await serve(calls, Proxy(msgspec.json.decode(links, type=list[ProxyLink])))
    os._exit(0)  # nodes are still connecting, and asyncio would complain about each connection


if __name__ == "__main__":
    asyncio.run(main())
