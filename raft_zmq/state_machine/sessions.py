"""Client sessions, which let a node apply each client command exactly once (thesis 6.3).

The sessions depend only on the log, so every node has the same sessions after the same entry. For the same reason, the
limits are constants: a setting could differ between nodes.
"""

import hashlib
from collections import OrderedDict
from collections.abc import Iterable

import msgspec

SESSIONS_MAX = 10_000
OUTCOMES_MAX = 1_024  # a session with more unacknowledged outcomes is closed
NONCE_BYTES_MAX = 64


class Session(msgspec.Struct, array_like=True):
    """One client session. `outcomes` maps the numbers above `acknowledged` to encoded outcomes."""

    session_id: int
    nonce: bytes
    last_used_ms: int  # cluster time
    acknowledged: int = 0
    outcomes: dict[int, bytes] = {}

    def acknowledge(self, acknowledged: int) -> None:
        """Delete the outcomes up to this number, which the client has received."""
        newly = acknowledged - self.acknowledged
        if newly <= 0:
            return
        self.acknowledged = acknowledged
        if newly == 1:
            self.outcomes.pop(acknowledged, None)
        elif newly <= len(self.outcomes):
            for number in range(acknowledged - newly + 1, acknowledged + 1):
                self.outcomes.pop(number, None)
        else:  # a client may send any number, so the cost must not depend on it
            self.outcomes = {number: kept for number, kept in self.outcomes.items() if number > acknowledged}


class Sessions:
    """The open sessions and the cluster time by which they expire.

    With `evicts`, a new session replaces the least recently used one when the table is full, and the evicted client
    opens another. Before protocol version 3, the new session is rejected instead.
    """

    def __init__(self, cluster_time_ms: int = 0, sessions: Iterable[Session] = ()) -> None:
        self.cluster_time_ms = cluster_time_ms
        self.evicts = False
        self._by_id = OrderedDict((session.session_id, session) for session in sessions)  # in the order of eviction
        self._by_nonce = {session.nonce: session for session in self._by_id.values()}

    def __len__(self) -> int:
        return len(self._by_id)

    def open(self, nonce: bytes, index: int) -> int | str:
        """Return the id of the session with this nonce, after opening it if necessary. A string is an error."""
        if not 1 <= len(nonce) <= NONCE_BYTES_MAX:
            return f"open session: expected a nonce of 1 to {NONCE_BYTES_MAX} bytes, found {len(nonce)}"
        session = self._by_nonce.get(nonce)
        if session is None:
            if len(self._by_id) >= SESSIONS_MAX and self.evicts:
                self.end(next(iter(self._by_id.values())))
            if len(self._by_id) >= SESSIONS_MAX:
                return f"open session: expected fewer than {SESSIONS_MAX} live sessions; try again when some have ended"
            session = Session(id_of(nonce, index), nonce, self.cluster_time_ms)
            if session.session_id in self._by_id:  # a hostile client can search for a collision
                return "open session: expected an id of its own, found another's; try again"
            self._by_id[session.session_id] = self._by_nonce[nonce] = session
        self.use(session.session_id)
        return session.session_id

    def use(self, session_id: int) -> Session | None:
        """Return an open session and reset its idle time; None if there is no such session."""
        session = self._by_id.get(session_id)
        if session is not None:
            session.last_used_ms = self.cluster_time_ms
            if self.evicts:
                self._by_id.move_to_end(session_id)
        return session

    def end(self, session: Session) -> None:
        del self._by_id[session.session_id]
        del self._by_nonce[session.nonce]

    def advance_clock(self, cluster_time_ms: int, session_ttl_ms: int) -> None:
        """Move cluster time forward, and close the sessions that were idle for longer than the time-to-live."""
        self.cluster_time_ms = max(self.cluster_time_ms, cluster_time_ms)
        oldest_ms = self.cluster_time_ms - session_ttl_ms
        for session in [session for session in self._by_id.values() if session.last_used_ms < oldest_ms]:
            self.end(session)

    def frozen(self) -> list[Session]:
        """Copies of all open sessions, in the order of eviction."""
        return [msgspec.structs.replace(session, outcomes=session.outcomes.copy()) for session in self._by_id.values()]


def id_of(nonce: bytes, index: int) -> int:
    """The id of the session that the entry at `index` opens: 63 bits, the same on every node.

    A client that knows another client's session id could use up its numbers. The id is therefore derived from a random
    nonce that no other client sees.
    """
    digest = hashlib.blake2b(nonce, digest_size=8, salt=index.to_bytes(8, "big")).digest()
    return int.from_bytes(digest, "big") % (2**63 - 1) + 1
