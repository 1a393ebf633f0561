"""Detect two processes that run under one node's name, for example because the old one survived a move.

Each announces its own address, so the other nodes switch between them, and neither is a reliable voter.
"""

from collections import deque

# Each process greets its peers every 5 s, so two of them cause at least five changes in this time.
WINDOW_S = 15.0
CHANGES = 4  # a node that restarts with an outdated address causes two


class Duplicates:
    """Tracks the address that each peer gives as its own."""

    def __init__(self) -> None:
        self._changes: dict[str, deque[tuple[float, str]]] = {}  # by node: the last changes, with time and address

    def heard(self, node_id: str, address: str, now_s: float) -> None:
        changes = self._changes.setdefault(node_id, deque(maxlen=CHANGES))
        if not changes or changes[-1][1] != address:
            changes.append((now_s, address))

    def addresses(self, now_s: float) -> dict[str, tuple[str, ...]]:
        """Return the addresses of each node that runs more than once."""
        return {
            node_id: tuple(sorted({address for _, address in changes}))
            for node_id, changes in self._changes.items()
            if len(changes) == CHANGES and now_s < changes[0][0] + WINDOW_S
        }
