"""The open `with` blocks of a lock object that several threads or tasks may share."""


class OpenBlocks[T]:
    """The open `with` blocks of one lock object, each with the thread or task that entered it.

    There is more than one only if a block still runs after it has lost its lock.
    """

    def __init__(self) -> None:
        self._blocks: list[tuple[object, T]] = []

    def add(self, owner: object, block: T) -> None:
        self._blocks.append((owner, block))

    def take(self, owner: object) -> T:
        """Remove the owner's innermost block. A web framework may exit a block in another thread or task."""
        blocks = self._blocks.copy()
        found = next((each for each in reversed(blocks) if each[0] == owner), blocks[0])
        self._blocks.remove(found)
        return found[1]
