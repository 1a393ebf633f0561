"""Call methods on an object in another process, locally or in a pod."""

import contextlib
import subprocess
import sys
import threading
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from itertools import chain
from typing import IO, Any, cast

import msgspec

from raft_zmq.errors import RaftLabError
from raftlab.base import steady_clock

PYTHON = (sys.executable, "-P")  # -P: the user's files may shadow modules


def start_process(module: Any, config: object, python: Sequence[str] = PYTHON) -> RemoteProcess:
    """Run a module in a new process. `config` is its first input line."""
    return open_calls([*python, "-m", module.__name__], config)


def open_calls(command: Sequence[str], config: object) -> RemoteProcess:
    """Start a process that serves calls (calls.py)."""
    text = config if isinstance(config, str) else msgspec.json.encode(config).decode()
    return RemoteProcess(command, text, {})


class Broadcast:
    """Broadcasts each call to several processes concurrently. Each handles the part that concerns it."""

    def __init__(self, connections: Sequence[RemoteProcess]) -> None:
        self._connections = connections

    def __getattr__(self, name: str) -> Callable[..., Any]:
        def call(*arguments: object, **options: object) -> Any:
            with ThreadPoolExecutor(len(self._connections)) as pool:
                return merge([*pool.map(lambda calls: getattr(calls, name)(*arguments, **options), self._connections)])

        return call


def merge(results: Sequence[Any]) -> Any:
    """Merge the results: sum mappings by key, and otherwise take the maximum, which comes from the relevant process."""
    if not isinstance(results[0], dict):
        return None if results[0] is None else max(results)
    merged: dict[str, Any] = {}
    for name, value in chain.from_iterable(result.items() for result in results):
        merged[name] = merged[name] + value if name in merged else value
    return merged


class RemoteProcess:
    """A child process that serves calls and exits with its parent. Calls from different threads are serialized.

    `config` is its first input line. `results` maps method names to their return types.
    """

    def __init__(self, command: Sequence[str], config: str, results: Mapping[str, Any], others: Any = Any) -> None:
        self._results, self._others = results, others
        self._process = subprocess.Popen(
            command,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            env=steady_clock.environment(),
            start_new_session=True,  # it must survive Ctrl-C in order to clean up
        )
        self._turn = threading.Lock()
        self._input, self._output = cast(IO[bytes], self._process.stdin), cast(IO[bytes], self._process.stdout)
        self._send(config)

    def __getattr__(self, name: str) -> Callable[..., Any]:
        def call(*arguments: object, **options: object) -> Any:
            with self._turn:
                self._send((name, arguments, options))
                response = self._output.readline()
            if not response:
                raise RaftLabError("The connection to the cluster was closed. See the error above.")
            try:
                return msgspec.json.decode(response, type=self._results.get(name, self._others))
            except msgspec.ValidationError as error:
                raise RaftLabError(
                    f"The nodes and raftlab have different versions: {error}. Upgrade the older one."
                ) from None

        return call

    def _send(self, value: object) -> None:
        with contextlib.suppress(BrokenPipeError):  # reported when the response is missing
            self._input.write(msgspec.json.encode(value) + b"\n")
            self._input.flush()

    def close(self) -> None:
        """Stop the process and any clients in it."""
        # kubectl does not forward EOF if it has forwarded nothing else for a minute.
        with contextlib.suppress(BrokenPipeError, ValueError):  # it may be closed
            self._input.write(b"\n")
            self._input.flush()
        self._process.communicate()
