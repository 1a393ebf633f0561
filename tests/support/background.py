"""Random clients in a thread, and their history."""

import itertools
import os
import threading
from pathlib import Path
from types import TracebackType

from raft_zmq.client import config
from raft_zmq.client.engine import Engine
from raftlab.clusters.workload.clients import Workload, run
from raftlab.clusters.workload.history import HistoryWriter
from raftlab.verdict.linearizability import read_history
from raftlab.verdict.parsers.lines import read_lines
from tests.support.waiting import TIMEOUT_S, wait_until

OPERATION_TIMEOUT_S = 10.0


class Background:
    """A workload as a context: it runs until the end of the block, and then reads every key once more.

    The gaps between acknowledgements are known after the block.
    """

    def __init__(
        self, config_file: Path, history: Path, *, clients: int = 8, keys: int = 10, ops_per_s: float = 200.0
    ) -> None:
        self._config = config.load(config_file)
        self._history = history
        self._plan = Workload(
            tag=os.urandom(3).hex(),
            clients=clients,
            keys=keys,
            seconds=float("inf"),
            seed="background",
            timeout_s=OPERATION_TIMEOUT_S,
            pause_s=clients / ops_per_s,
        )
        self._ending = threading.Event()
        self._error: Exception | None = None
        self._thread = threading.Thread(target=self._run, name="workload", daemon=True)

    def __enter__(self) -> Background:
        self._thread.start()
        self.wait_for_operations(1)
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self._ending.set()
        self._thread.join(TIMEOUT_S)
        if kind is None:
            assert not self._thread.is_alive(), "the workload did not end"
            if self._error is not None:
                raise self._error

    def wait_for_operations(self, number: int = 50) -> None:
        """Wait until this many more operations have succeeded."""
        before = self._completed()
        wait_until(lambda: self._completed() >= before + number, f"{number} more operations of the workload")

    def _completed(self) -> int:
        if self._error is not None:
            raise self._error
        return self._history.read_bytes().count(b'"result":"ok"') if self._history.exists() else 0

    def longest_silence_s(self) -> float:
        """The longest time in which not a single write was acknowledged."""
        operations = read_history(read_lines(self._history))
        moments = sorted(operation.end for operation in operations if operation.is_write and operation.result == "ok")
        return max(later - earlier for earlier, later in itertools.pairwise(moments)) / 1e9

    def _run(self) -> None:
        engine = Engine(self._config)
        try:
            with HistoryWriter(self._history) as history:
                run(engine, self._plan, history, self._ending)
        except Exception as error:  # noqa: BLE001  # raised again where the block ends
            self._error = error
        finally:
            engine.close()
