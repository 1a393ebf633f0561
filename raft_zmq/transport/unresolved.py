"""Rate-limit the reports of host names that do not resolve."""

from raft_zmq.transport import families

_INTERVAL_S = 30.0


class UnresolvedNames:
    """Decides when to report a host name that does not resolve.

    It makes no lookups itself: a connection looks up its name in the background until the other side accepts it.
    """

    def __init__(self) -> None:
        self._due_at_s: dict[str, float] = {}

    def due(self, address: str, now_s: float) -> str:
        """Describe the failed lookup of "host:port"; "" if there is none, or if it was reported recently."""
        problem = families.lookup_problem(address)
        if not problem or now_s < self._due_at_s.get(address, now_s):
            return ""

        self._due_at_s[address] = now_s + _INTERVAL_S
        return problem
