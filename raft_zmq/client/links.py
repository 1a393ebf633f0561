"""An engine's connections, which are opened when a call needs them, and retried quickly while it waits."""

import contextlib
import math
import os
from collections import Counter
from collections.abc import Sequence

import zmq

from raft_zmq.client.config import ClientConfig
from raft_zmq.client.key_file import KeyFile
from raft_zmq.client.race import Race
from raft_zmq.errors import OutcomeUnknownError
from raft_zmq.host import REAL_HOST, Host
from raft_zmq.transport import families, sockets
from raft_zmq.transport.monitor import ConnectionChange
from raft_zmq.transport.on_demand import BACKGROUND_RETRY_S, OnDemandConnection
from raft_zmq.transport.poller import Polled, Poller
from raft_zmq.wire.client_messages import Response, Status

GIVEN_UP_S = 1.0  # replace a lost connection after this time, because libzmq may not reconnect
BROKEN_S = 0.1  # the same after a failed handshake, which libzmq never retries
SHORTCUT_PAUSE_S = 10.0  # after one that has failed, because each replaced link leaves its lookup in libzmq's queue
_SPARE_PROBE = Status(0)  # no call has this ID

Received = tuple[OnDemandConnection, list[Response]]
Changed = tuple[OnDemandConnection, ConnectionChange]


class Links:
    """Connections by address."""

    def __init__(self, config: ClientConfig, host: Host = REAL_HOST, poller: Poller | None = None) -> None:
        self._host = host
        self._cluster_id = config.cluster_id
        self.key_file = KeyFile(config.keys)
        self._links: dict[str, OnDemandConnection] = {}
        self.races: dict[str, Race] = {}  # by address
        self._spares: dict[str, int] = {}  # opened since the last response, by address; it outlasts a replaced link
        self.heard_at: dict[str, float] = {}  # time of the last response, by address
        self.missing_since: dict[str, float] = {}  # when the connection went missing, by address
        self._shortcut_at: dict[str, float] = {}  # by address, until a link connects
        self._broken_handshakes: Counter[str] = Counter()  # by address, until a link connects
        self._restore_at = -math.inf
        self._by_socket: dict[Polled, OnDemandConnection] = {}  # each has two sockets
        self.poller = poller or host.new_poller()
        self._process_id = 0  # of the process that has opened links

    @property
    def is_inherited(self) -> bool:
        """Whether the links belong to the parent of this process. libzmq would hang if the child used them."""
        return self._process_id not in (0, os.getpid())

    def get(self, address: str, now: float) -> OnDemandConnection:
        """Return the link to that address, which connects in the background. Raises ZMQError if it cannot be opened."""
        self._check_process()
        link = self._links.get(address)
        ip_address = "" if link is None or link.connected else self._take_shortcut(link, now)
        if link is not None and (ip_address or now >= self._replace_at(link) or link.uses_wrong_address(now)):
            self.drop([address])
            link = None
        if link is None:
            link = self._open(address, ip_address)
            self.missing_since.setdefault(address, now)
            self._links[address] = link  # last, so that `close` never finds a half-registered link
        link.retry(now)
        self.poller.recheck(link.socket)  # the caller may send on it
        if not link.monitor.accepted:  # then the link may have queried its monitor
            self.poller.recheck(link.monitor.socket)
        return link

    def restore(self, addresses: Sequence[str], now: float) -> None:
        """Retry the lost links to these addresses that libzmq does not retry, at most every BACKGROUND_RETRY_S.

        This skips a name that shares its I/O thread, because in a DNS outage the lookup could block the leader's link.
        """
        if now < self._restore_at:
            return
        self._restore_at = now + BACKGROUND_RETRY_S

        for address in filter(families.is_name, addresses):
            is_lost = address in self._links and not self._links[address].monitor.accepted
            if is_lost and not sockets.shares_lookup_thread(address):
                with contextlib.suppress(zmq.ZMQError):  # such as too many open files
                    self.get(address, now)

    def may_be_blocked(self, address: str, now: float) -> bool:
        """Whether the link to that address, which is silent, is connected and may be waiting behind lookups."""
        return self.connected(address) and bool(self._links[address].shortcut(now))

    def replace_blocked(self, address: str, now: float) -> OnDemandConnection | None:
        """Try to replace a link that `may_be_blocked`. Returns the link that was closed."""
        link = self._links[address]
        if not (ip_address := self._take_shortcut(link, now)):
            return None

        try:
            replacement = self._open(address, ip_address)
        except zmq.ZMQError:  # such as too many open files; the link may still respond
            return None
        self.drop([address])
        self.missing_since[address] = now
        self._links[address] = replacement
        return link

    def check_at(self, address: str) -> float:
        """When to call `get` again, which may retry or replace the link to that address."""
        link = self._links[address]
        return min(self._replace_at(link), link.check_address_at, link.retry_at)

    def race(self, address: str, now: float) -> float:
        """Start or continue a race for the link to that address. Returns when to call this again.

        If a spare wins, `wait` reports the link as lost.
        """
        link = self._links.get(address)
        if link is None or not link.monitor.accepted:  # `get` makes new attempts
            return math.inf
        if any(other.connected for other in self._links.values() if other is not link):
            return math.inf  # the client does not depend on this address

        race = self.races.setdefault(address, Race(now, attempts=self._spares.get(address, 0)))
        if now < (due_at := race.next_spare_at(link)):
            return min(due_at, self._retry_spare(race, now))

        self.end_race(address)
        race = self.races[address] = Race(now, attempts=race.attempts + 1)
        self._spares[address] = race.attempts
        with contextlib.suppress(zmq.ZMQError):  # such as too many open files; the link may still respond
            race.spare = self._open(address)
        return race.next_spare_at(link)

    def end_race(self, address: str) -> None:
        """Keep the link to that address, and close its spare."""
        race = self.races.pop(address, None)
        if race is not None and race.spare is not None:
            self._close(race.spare)

    def wait(self, timeout_s: float) -> tuple[list[Received], list[Changed]]:
        self._check_process()
        ready = self.poller.poll(None if timeout_s == math.inf else math.ceil(max(0.0, timeout_s) * 1000))
        self._check_process()

        received: list[Received] = []
        changed: list[Changed] = []
        now = self._host.now_s()
        for socket in ready:
            link = self._by_socket.get(socket)
            if link is None:  # it has just lost a race, or only wakes the caller
                continue
            self.poller.recheck(link.socket)
            if socket is not link.socket or link.awaits_proof:
                changed += self._read_changes(link, now)
            elif responses := link.receive():
                self.heard_at[link.address] = now
                self._spares.pop(link.address, None)
                received.append((link, responses))
                if link.address in self.races:
                    changed += self._win_race(link, now)
        return received, changed

    def connected(self, address: str) -> bool:
        return address in self._links and self._links[address].connected

    def handshaking(self) -> list[str]:
        """Return the addresses that have accepted a connection, but not completed its handshake."""
        return [address for address, link in self._links.items() if link.monitor.accepted and not link.connected]

    def drop(self, addresses: Sequence[str]) -> None:
        """Close these links. A new link to a Kubernetes Service may reach another pod."""
        for address in sorted(self._links.keys() & set(addresses)):
            self.end_race(address)
            self._close(self._links.pop(address))

    def close(self) -> list[OnDemandConnection]:
        """Close all links, and return them. `get` opens new ones."""
        links = [] if self.is_inherited else list(self._links.values())
        self.drop([link.address for link in links])
        return links

    def _check_process(self) -> None:
        """A green thread survives a fork, so it can wake up in the child from any wait."""
        if self.is_inherited:
            raise OutcomeUnknownError(
                "This call began before a fork, so only the parent process gets its result. Start it after the fork."
            )

    def _take_shortcut(self, link: OnDemandConnection, now: float) -> str:
        """Return the "IP:port" for a link that replaces this one; "" to keep waiting for it."""
        if now < self._shortcut_at.get(link.address, -math.inf) + SHORTCUT_PAUSE_S:
            return ""
        if ip_address := link.shortcut(now):
            self._shortcut_at[link.address] = now
        return ip_address

    def _retry_spare(self, race: Race, now: float) -> float:
        """Retry the spare if it has failed to connect. Returns when to call this again."""
        if race.spare is None:
            return math.inf
        race.spare.retry(now)
        self.poller.recheck(race.spare.socket)
        self.poller.recheck(race.spare.monitor.socket)
        return race.spare.retry_at

    def _read_changes(self, link: OnDemandConnection, now: float) -> list[Changed]:
        """Return the changes of a link. A spare reports only STOPPED, and sends its probe once it is connected."""
        self.poller.recheck(link.monitor.socket)
        broken_at = link.monitor.broken_at
        changes = link.changes()
        if ConnectionChange.REJECTED in changes or link.monitor.broken_at != broken_at:
            self.key_file.note_failure()
        if link is self._links.get(link.address):
            self._update_missing(link, now)
            if link.monitor.broken_at != broken_at and self._has_tried_all_server_keys(link.address):
                changes.append(ConnectionChange.MISMATCHED)
            return [(link, change) for change in changes]

        if ConnectionChange.CONNECTED in changes:
            link.send([_SPARE_PROBE])
        return [(link, change) for change in changes if change is ConnectionChange.STOPPED]

    def _has_tried_all_server_keys(self, address: str) -> bool:
        """Count a broken handshake. One more than there are keys rules out a node that has crashed during one."""
        self._broken_handshakes[address] += 1
        keys = self.key_file.keys
        return keys is not None and self._broken_handshakes[address] > len(keys.servers)

    def _update_missing(self, link: OnDemandConnection, now: float) -> None:
        if link.connected:
            self.missing_since.pop(link.address, None)
            self._shortcut_at.pop(link.address, None)
            self._broken_handshakes.pop(link.address, None)
        else:
            self.missing_since.setdefault(link.address, now)

    def _win_race(self, winner: OnDemandConnection, now: float) -> list[Changed]:
        """Keep the connection that has responded, and close the other one."""
        address = winner.address
        link = self._links[address]
        if winner is link:
            self.end_race(address)
            return []

        del self.races[address]
        self._links[address] = winner
        self._update_missing(winner, now)
        self._close(link)
        return [(link, ConnectionChange.LOST)]

    def _open(self, address: str, ip_address: str = "") -> OnDemandConnection:
        keys, host = self.key_file.keys, self._host
        link = OnDemandConnection(address, keys, self._cluster_id, host.context(), host.now_s, ip_address)
        self._process_id = os.getpid()
        for socket in (link.socket, link.monitor.socket):
            self._by_socket[socket] = link
            self.poller.register(socket)
        return link

    def _replace_at(self, link: OnDemandConnection) -> float:
        """When to replace the link; infinity while libzmq connects."""
        return link.monitor.given_up_at + (BROKEN_S if link.monitor.broken_handshakes else GIVEN_UP_S)

    def _close(self, link: OnDemandConnection) -> None:
        for socket in (link.socket, link.monitor.socket):
            self.poller.unregister(socket)
            del self._by_socket[socket]
        link.close()
