"""Verify that a connection reaches the intended node.

An address can briefly point to the wrong node, for example because two pods have swapped their IP addresses. libzmq
resolves a host name only when it connects, so the connection would stay with the wrong node. Each connection therefore
begins with a greeting, and the node at the other end answers with its name.
"""

import enum

RETRY_S = 0.5  # delay before reconnecting after the wrong node answered


class Stage(enum.Enum):
    """What a node knows about the other end of a connection."""

    CONNECTING = "connecting"
    GREETED = "greeted"  # connected, but the other end has not answered yet
    REACHED = "reached"
    MISLED = "misled"  # another node answered


class Reach:
    """The other end of one connection."""

    def __init__(self, now_s: float) -> None:
        self.stage = Stage.CONNECTING
        self._since_s = now_s

    def changed(self, now_s: float, *, connected: bool) -> None:
        """Record that the connection was opened or lost. After each change, another node may be at the other end."""
        self._enter(Stage.GREETED if connected else Stage.CONNECTING, now_s)

    def answered(self, now_s: float, *, by_right_node: bool) -> None:
        """Record whether the intended node or another one has answered the greeting."""
        if self.stage in (Stage.GREETED, Stage.REACHED):
            self._enter(Stage.REACHED if by_right_node else Stage.MISLED, now_s)

    def has_failed(self, now_s: float, try_s: float) -> bool:
        """Whether to reconnect: the wrong node answered, or the connection was not accepted within `try_s`."""
        limits_s = {Stage.MISLED: RETRY_S, Stage.CONNECTING: try_s}
        return now_s - self._since_s >= limits_s.get(self.stage, float("inf"))

    def _enter(self, stage: Stage, now_s: float) -> None:
        self.stage, self._since_s = stage, now_s
