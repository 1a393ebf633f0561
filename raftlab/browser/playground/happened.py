"""Descriptions of the visitor's actions. Each follows the names of the affected servers.

All other events are described in raft_zmq/events.py.
"""

from collections.abc import Sequence

from raftlab.base.texts import Text

DONE = {
    "cut": Text("was isolated from the others"),
    "heal": Text("was reconnected"),
    "kill": Text("was killed"),
    "start": Text("was restarted"),
    "pause": Text("was paused"),
    "resume": Text("was resumed"),
    "slow_disk": Text("had its disk slowed down"),
    "fast_disk": Text("had its disk restored to normal speed"),
    "lose_disk": Text("lost its disk, including its log and vote, and rejoined as a new server"),
    "time_out": Text("timed out"),
    "write": Text("received a write from a client"),
    "read": Text("received a read from a client"),
}
TO_A_LINK = {
    "cut": Text("could no longer reach each other"),
    "heal": Text("could reach each other again"),
}
TO_ALL = {
    "heal": Text("All servers were reconnected."),
    "lose_messages": Text("The network started dropping messages."),
    "lose_no_messages": Text("The network stopped dropping messages."),
    "add": Text("A new server was added."),
}


def done(action: str, servers: Sequence[str]) -> Text:
    """Describe an action on one server, on the link between two servers, or on the whole cluster."""
    return (TO_ALL, DONE, TO_A_LINK)[len(servers)][action]
