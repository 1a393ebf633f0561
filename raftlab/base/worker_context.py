"""Start worker processes that import nothing from the current directory.

`multiprocessing` starts them with `python -c`, so a student's types.py would replace the standard library's.
"""

import contextlib
import os
from collections.abc import Iterator
from multiprocessing import resource_tracker
from multiprocessing.context import SpawnContext, SpawnProcess

SAFE_PATH = "PYTHONSAFEPATH"


def worker_context() -> SpawnContext:
    """The `multiprocessing` context for every pool."""
    with _safe_path():
        resource_tracker.ensure_running()  # a pool's first lock would start it, also with `python -c`
    return _WorkerContext()


class _Worker(SpawnProcess):
    def start(self) -> None:
        self._users_value = os.environ.get(SAFE_PATH)
        with _safe_path():
            super().start()

    def run(self) -> None:
        _restore(self._users_value)  # a user's script, which the worker may start, imports from its own folder
        super().run()


class _WorkerContext(SpawnContext):
    Process = _Worker


@contextlib.contextmanager
def _safe_path() -> Iterator[None]:
    users_value = os.environ.get(SAFE_PATH)
    os.environ[SAFE_PATH] = "1"
    try:
        yield
    finally:
        _restore(users_value)


def _restore(value: str | None) -> None:
    if value is None:
        del os.environ[SAFE_PATH]
    else:
        os.environ[SAFE_PATH] = value
