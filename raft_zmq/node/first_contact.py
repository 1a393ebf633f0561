"""Log what keeps a node with an empty disk from communicating with the initial members."""

from raft_zmq.observability.log import EventLog
from raft_zmq.settings import Settings, parse_members
from raft_zmq.transport.peers import PeerTransport

_INTERVAL_S = 4.0  # below the default timeout of `raftctl init`, whose error refers to the log
_CONNECTED = "Connected to all initial members in both directions."


class FirstContact:
    """Logs each change in the missing connections. These are not warnings, because the peers may start later."""

    def __init__(self, settings: Settings, peers: PeerTransport, log: EventLog, now_s: float) -> None:
        self._node_id = settings.node_id
        self._members = [member.node_id for member in parse_members(settings.members)]
        self._peers = peers
        self._log = log
        self._due_at_s = now_s + _INTERVAL_S
        self._reported = _CONNECTED

    def check(self, now_s: float) -> None:
        """Call this several times per second, while the node's Raft log is empty."""
        if now_s < self._due_at_s:
            return
        self._due_at_s = now_s + _INTERVAL_S
        if (text := self._describe()) != self._reported:
            self._reported = text
            self._log.message("info", text)

    def _describe(self) -> str:
        if self._node_id not in self._members:
            return (
                f"{self._node_id} is not in `members` ({', '.join(self._members)}), so it can only join an existing "
                "cluster. If it is meant to be an initial member, correct `node_id` or `members`."
            )
        if missing := sorted(self._peers.not_connected_both_ways().intersection(self._members)):
            return (
                f"Waiting for peers: {'; '.join(map(self._describe_peer, missing))}. If they are running, check the "
                "firewall on the peer ports, and compare `members`, `cluster_id` and the keys on all nodes."
            )
        return _CONNECTED

    def _describe_peer(self, peer: str) -> str:
        if peer in self._peers.with_other_keys():
            return f"the handshake with {peer} fails, as it does with a different `cluster.secret` or `auth`"
        if self._peers.reaches(peer):
            return f"{peer} has not connected to this node's peer port"
        return f"cannot reach {peer} at {self._peers.addresses.contact(peer).peer_address}"
