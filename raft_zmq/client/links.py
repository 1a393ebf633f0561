"""An engine's connections, which are opened lazily."""

import math
from collections.abc import Sequence

from raft_zmq.client.config import ClientConfig
from raft_zmq.host import REAL_HOST, Host
from raft_zmq.transport.dealer import ClientConnection
from raft_zmq.transport.monitor import Change
from raft_zmq.transport.poller import Polled, Poller
from raft_zmq.wire.client_messages import Response

GIVEN_UP_S = 1.0  # replace a lost connection after this time, because libzmq may not reconnect
BROKEN_S = 0.1  # the same after a failed handshake, which libzmq never retries

Received = tuple[ClientConnection, list[Response]]
Changed = tuple[ClientConnection, Change]


class Links:
    """Connections by address."""

    def __init__(self, config: ClientConfig, host: Host = REAL_HOST, poller: Poller | None = None) -> None:
        self._host = host
        self._config = config
        self._links: dict[str, ClientConnection] = {}
        self.heard_at: dict[str, float] = {}  # time of the last response, by address
        self.missing_since: dict[str, float] = {}  # when the connection went missing, by address
        self._by_socket: dict[Polled, ClientConnection] = {}  # each has two sockets
        self._poller = poller or host.new_poller()

    def get(self, address: str, now: float) -> ClientConnection:
        """Return the link to that address, which connects in the background. Raises ZMQError if it cannot be opened."""
        link = self._links.get(address)
        if link is not None and (now >= self._replace_at(link) or link.uses_wrong_address(now)):
            self._close(self._links.pop(address))
            link = None
        if link is None:
            config, host = self._config, self._host
            link = ClientConnection(address, config.keys, config.cluster_id, context=host.context(), clock=host.now_s)
            self.missing_since.setdefault(address, now)
            for socket in (link.socket, link.monitor.socket):
                self._by_socket[socket] = link
                self._poller.register(socket)
            self._links[address] = link  # last, so that `close` never finds a half-registered link
        self._poller.recheck(link.socket)  # the caller may send on it
        if not link.monitor.accepted:  # then `uses_wrong_address` may have queried the monitor
            self._poller.recheck(link.monitor.socket)
        return link

    def check_at(self, address: str) -> float:
        """When to call `get` again, which may replace the link to that address."""
        link = self._links[address]
        return min(self._replace_at(link), link.check_address_at)

    def wait(self, timeout_s: float) -> tuple[list[Received], list[Changed]]:
        ready = self._poller.poll(None if timeout_s == math.inf else math.ceil(max(0.0, timeout_s) * 1000))
        received: list[Received] = []
        changed: list[Changed] = []
        now = self._host.now_s()
        for socket in ready:
            link = self._by_socket[socket]
            self._poller.recheck(link.socket)
            if socket is link.socket:
                if responses := link.receive():
                    self.heard_at[link.address] = now
                    received.append((link, responses))
            else:
                self._poller.recheck(link.monitor.socket)
                changed += [(link, change) for change in link.changes()]
                if link.connected:
                    self.missing_since.pop(link.address, None)
                else:
                    self.missing_since.setdefault(link.address, now)
        return received, changed

    def connected(self, address: str) -> bool:
        return address in self._links and self._links[address].connected

    def drop(self, addresses: Sequence[str]) -> None:
        """Close these links. A new link to a Kubernetes Service may reach another pod."""
        for address in sorted(self._links.keys() & set(addresses)):
            self._close(self._links.pop(address))

    def close(self) -> None:
        for address in list(self._links):
            self._close(self._links.pop(address))

    def _replace_at(self, link: ClientConnection) -> float:
        """When to replace the link; infinity while libzmq connects."""
        return link.monitor.given_up_at + (BROKEN_S if link.monitor.broken_handshakes else GIVEN_UP_S)

    def _close(self, link: ClientConnection) -> None:
        for socket in (link.socket, link.monitor.socket):
            self._poller.unregister(socket)
            del self._by_socket[socket]
        link.close()
