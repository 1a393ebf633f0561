"""A pool of objects that threads need exclusive access to."""

import os


class Pool[T]:
    """Holds idle objects. It uses no lock, because a child process could inherit one in the locked state.

    After a fork, the child's pool is empty, because connections and sessions belong to the parent process.
    """

    def __init__(self) -> None:
        self._free: list[T] = []
        self._process_id = os.getpid()

    def take(self) -> T | None:
        """Remove and return the most recently used object, or None."""
        if self._process_id != os.getpid():
            self._free = []
            self._process_id = os.getpid()
        try:
            return self._free.pop()
        except IndexError:
            return None

    def put(self, item: T) -> None:
        """Add an object that the calling thread no longer uses."""
        self._free.append(item)
