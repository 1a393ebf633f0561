"""Addresses of the proxy, and of the nodes behind it."""

import msgspec

from raft_zmq.local.ports import HOST
from raftlab.remote.processes import Program

OUTSIDE = "outside"  # the sender of messages that no fault of the network concerns, such as those of clients


class Link(msgspec.Struct, frozen=True):
    """An address of the proxy that leads to a node; `sender` is the only node that has it, "" if all have it."""

    port: int
    to: str
    to_port: int
    sender: str = ""
    host: str = HOST  # of the proxy
    to_host: str = HOST


class Node(Program, frozen=True):
    """How to start a node, and where it listens."""

    listens: str  # for other nodes
    serves: str  # for clients
    further: tuple[str, ...] = ()  # more addresses for other nodes
