"""Addresses of the proxy, and of the nodes behind it."""

import msgspec

from raft_zmq.local.ports import HOST
from raftlab.clusters.processes import StartCommand

OUTSIDE = "outside"  # sender of messages that network faults do not affect, such as client requests


class ProxyLink(msgspec.Struct, frozen=True):
    """A proxy address that leads to a node. `sender` is the only node that uses it, or "" if all nodes do."""

    port: int
    to: str
    to_port: int
    sender: str = ""
    host: str = HOST  # of the proxy
    to_host: str = HOST


class NodeProgram(StartCommand, frozen=True):
    """How to start a node, and where it listens."""

    listens: str  # for other nodes
    serves: str  # for clients
    further: tuple[str, ...] = ()  # more addresses for other nodes
