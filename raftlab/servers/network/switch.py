"""Forward IPv4 packets between the nodes' network namespaces, and drop or delay them on request.

    python -m raftlab.servers.network.switch

The first input line maps the nodes to their addresses, and the rest are calls (calls.py). Forwarding in a process needs
neither netem nor a firewall in the kernel, and it counts the packets that prove a fault's effect.
"""

import asyncio
import contextlib
import random
import socket
from collections import defaultdict
from collections.abc import Mapping

import msgspec

from raftlab.clusters.calls import open_input, serve
from raftlab.clusters.linux import namespaces
from raftlab.servers.network.faults import ActiveFaults, Carrier

PACKET_OPTIONS, WITH_OFFLOAD_HEADER, IPV4 = 263, 15, 0x0800  # man 7 packet
IP_AT = 10 + 14  # after the offload header and the Ethernet header
PROTOCOL_AT, DESTINATION = IP_AT + 9, slice(IP_AT + 16, IP_AT + 20)
TCP_SIZE_AT, TCP_PORTS_BYTES = 12, 4
FRAME_BYTES_MAX = 68 << 10
BUFFER_BYTES = 4 << 20  # Linux limits it to net.core.rmem_max
BATCH = 64  # packets from one node, before it is the turn of the others


class Switch(Carrier):
    """Creates the namespaces, and connects them."""

    def __init__(self, hosts: Mapping[str, str]) -> None:
        self._prefixes = namespaces.create(hosts)
        super().__init__(ActiveFaults())
        self._names = {socket.inet_aton(host): name for name, host in hosts.items()}
        self._ports = {name: _open(name) for name in hosts}
        # For each cut link, the last TCP segment of each connection, with and without data
        self._last: dict[tuple[str, str], dict[tuple[bytes, bool], bytes]] = defaultdict(dict)
        for name, port in self._ports.items():
            asyncio.get_running_loop().add_reader(port, self._receive, name)

    def prefixes(self) -> dict[str, list[str]]:
        """The words that run a command in each namespace."""
        return self._prefixes

    def _receive(self, sender: str) -> None:
        with contextlib.suppress(BlockingIOError):
            for _ in range(BATCH):
                frame = self._ports[sender].recv(FRAME_BYTES_MAX)
                if to := self._names.get(frame[DESTINATION]):  # the kernel delivers the responses to clients
                    self._forward(sender, to, frame)

    def _forward(self, sender: str, to: str, frame: bytes) -> None:
        conditions = self._conditions
        connection, has_data = _inspect(frame)
        is_cut, delay_s = (sender, to) in conditions.cut, conditions.delay_s.get(sender, 0.0)
        is_dropped = is_cut or (has_data and random.random() < conditions.loss.get(sender, 0.0))
        if has_data or is_cut:
            conditions.count(sender, to, is_dropped or delay_s > 0)
        if is_cut and connection:
            self._last[sender, to][connection, has_data] = frame
        if is_dropped:
            return
        if delay_s:
            asyncio.get_running_loop().call_later(delay_s, self._send, to, frame)
        else:
            self._send(to, frame)

    def _send(self, to: str, frame: bytes) -> None:
        with contextlib.suppress(OSError):  # a full queue drops packets, as in any switch
            self._ports[to].send(frame)

    def _flush(self) -> None:
        """Deliver each connection's last retransmission late, so that TCP resumes at once.

        Its backoff could otherwise last as long as the partition did, and the server would be blamed for that outage.
        """
        for sender, to in self._last.keys() - self._conditions.cut:
            for frame in self._last.pop((sender, to)).values():
                self._send(to, frame)


def _open(device: str) -> socket.socket:
    port = socket.socket(namespaces.PACKET, socket.SOCK_RAW)
    port.setsockopt(PACKET_OPTIONS, WITH_OFFLOAD_HEADER, 1)  # veth neither computes checksums nor splits segments
    for buffer in (socket.SO_RCVBUF, socket.SO_SNDBUF):
        port.setsockopt(socket.SOL_SOCKET, buffer, BUFFER_BYTES)
    port.bind((device, IPV4))
    port.setblocking(False)
    return port


def _inspect(frame: bytes) -> tuple[bytes, bool]:
    """The two ports of a TCP segment, or b"" for other protocols, and whether the packet carries data."""
    if frame[PROTOCOL_AT] != socket.IPPROTO_TCP:
        return b"", True
    tcp_at = IP_AT + 4 * (frame[IP_AT] & 0xF)
    return frame[tcp_at : tcp_at + TCP_PORTS_BYTES], len(frame) > tcp_at + 4 * (frame[tcp_at + TCP_SIZE_AT] >> 4)


async def main() -> None:
    """Forward packets until the input closes."""
    hosts, calls = await open_input()
    await serve(calls, Switch(msgspec.json.decode(hosts, type=dict[str, str])))


if __name__ == "__main__":
    asyncio.run(main())
