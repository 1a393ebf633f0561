"""What a long task writes to the file $LAB_PROGRESS appears on the screen at once."""

import threading
from collections.abc import Callable
from pathlib import Path

OUTPUT = Path("build/output.log")
POLL_S = 0.2


class Follower:
    """Streams the lines that a task writes to OUTPUT, until `stop`."""

    def __init__(self, show: Callable[[str], None]) -> None:
        self._show = show
        self._ended = threading.Event()
        OUTPUT.unlink(missing_ok=True)
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def stop(self) -> None:
        """Flush the remaining lines."""
        self._ended.set()
        self._thread.join()

    def _run(self) -> None:
        position = 0
        ended = False
        while not ended:
            ended = self._ended.wait(POLL_S)
            if OUTPUT.exists():
                with OUTPUT.open("rb") as file:
                    file.seek(position)
                    new = file.read()
                complete = new if ended else new[: new.rfind(b"\n") + 1]
                position += len(complete)
                for line in complete.decode(errors="replace").splitlines():
                    self._show(line)
