"""Cancel the body of an `async with` block, and raise an error in place of the cancellation."""

import asyncio
from contextlib import AbstractContextManager


class Interruption(AbstractContextManager["Interruption"]):
    """A context manager that lets other code cancel its block, and raise an error in place of the cancellation.

    It works like `asyncio.timeout`, but for any reason. A cancellation from elsewhere passes through.
    """

    def __init__(self) -> None:
        task = asyncio.current_task()
        assert task is not None
        self._task = task
        self._cancellations = task.cancelling()
        self._error: BaseException | None = None
        self._has_ended = False

    @property
    def is_cancelled(self) -> bool:
        return not self._task.done() and self._task.cancelling() > self._cancellations

    def interrupt(self, error: BaseException) -> None:
        """Cancel the block, and make it raise `error`. Call this from the event loop, outside the task."""
        if self._error is None and not self._has_ended:
            self._error = error
            self._task.cancel()

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        self._has_ended = True
        if self._error is None:
            return
        is_only_reason = self._task.uncancel() <= self._cancellations
        if is_only_reason and kind in (None, asyncio.CancelledError):
            raise self._error from None
