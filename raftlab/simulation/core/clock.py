"""A simulated server's monotonic clock, with its own offset and rate. It can jump forward and freeze."""


class DriftingClock:
    """Converts between world time and local time. Like CLOCK_MONOTONIC, it never goes backward."""

    def __init__(self, offset_s: float = 0.0, rate: float = 1.0) -> None:
        self._world_s = 0.0
        self._local_s = offset_s
        self._rate = rate

    def local_s(self, world_s: float) -> float:
        """The local time at this world time. It does not change during a freeze."""
        return self._local_s + max(0.0, world_s - self._world_s) * self._rate

    def world_s(self, local_s: float) -> float:
        """The world time at which the clock shows this local time."""
        return self._world_s + (local_s - self._local_s) / self._rate

    def jump(self, world_s: float, seconds: float) -> None:
        """Jump forward, as when a virtual machine resumes after its clock kept running."""
        self.thaw(world_s)
        self._local_s += seconds

    def freeze(self, world_s: float, seconds: float) -> None:
        """Stop the clock, as in a virtual machine that is suspended together with its clock."""
        self.thaw(world_s)
        self._world_s += seconds

    def drift(self, world_s: float, rate: float) -> None:
        """Change the rate; 1.0 means no drift."""
        self.thaw(world_s)
        self._rate = rate

    def thaw(self, world_s: float) -> None:
        """End a freeze early. Any other change to the clock does the same."""
        self._local_s = self.local_s(world_s)
        self._world_s = world_s
