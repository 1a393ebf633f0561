"""What the visitor did to the cluster, as sentences after the names of its servers.

The other events have their sentences in raft_zmq/events.py.
"""

from collections.abc import Sequence

from raftlab.texts import Text

DONE = {
    "cut": Text("was isolated from the others"),
    "heal": Text("was reconnected"),
    "kill": Text("was killed"),
    "start": Text("was restarted"),
    "pause": Text("was paused"),
    "resume": Text("was resumed"),
    "slow_disk": Text("got a slow disk"),
    "fast_disk": Text("got a fast disk again"),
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
    """Describe an action, which hit one server, the link between two, or all."""
    return (TO_ALL, DONE, TO_A_LINK)[len(servers)][action]
