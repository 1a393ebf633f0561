"""Log the digest of the applied entries at indexes where the other nodes log theirs.

The checker sees only log output. Equal digests at one index show it that two nodes applied the same entries (Figure 3).
The hash detects errors, not tampering.
"""

import msgspec

from raft_zmq.events import Applied
from raft_zmq.observability.log import EventLog
from raft_zmq.state_machine.replica import Replica

IDLE_S = 0.2  # longer than the default heartbeat interval, so followers know the final commit index by then
SHORT_PAUSES_MAX = 32  # per term; otherwise a client that writes once a second would cause a line for each write
LONG_IDLE_S = 10.0  # replaces IDLE_S after that many pauses


class DigestLog(msgspec.Struct, eq=False):
    """Logs the replica's checkpoints, and its position whenever writes pause."""

    replica: Replica
    log: EventLog
    _logged_index: int = 0
    _logged_term: int = 0
    _pauses: int = 0  # logged in that term
    _seen_index: int = 0
    _seen_since_s: float = 0.0

    def log_checkpoints(self) -> None:
        for checkpoint in self.replica.checkpoints:
            self._emit(checkpoint)
        self.replica.checkpoints.clear()

    def log_position(self) -> None:
        self.log_checkpoints()
        self._emit(self.replica.position())

    def check_idle(self, now_s: float) -> None:
        """Log the replica's position and digest if it has applied nothing for a while.

        Call this several times per second, but not while another thread restores the replica.
        """
        if self.replica.last_applied != self._seen_index:
            self._seen_index = self.replica.last_applied
            self._seen_since_s = now_s

        idle_s = IDLE_S if self._pauses < SHORT_PAUSES_MAX else LONG_IDLE_S
        if self._seen_index != self._logged_index and now_s >= self._seen_since_s + idle_s:
            self._pauses += 1
            self.log_position()

    def _emit(self, position: Applied) -> None:
        if position.index == self._logged_index:
            return

        if position.entry_term != self._logged_term:
            self._logged_term = position.entry_term
            self._pauses = 0
        self._logged_index = position.index
        self.log.emit(position)
