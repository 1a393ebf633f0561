"""The clients of a server under test. They record a history that `raftlab verify` can check.

    python -m raftlab.servers.clients.workload

The first input line is a Setup, and the rest are calls. The process exits when its input closes.

Each client keeps returning to its home node; otherwise all clients would stay with a responsive node, and a split brain
would go unnoticed. Every third client only reads, because a blocked write would hide how a node responds to reads. Each
client starts by reading a missing key, to record what that response looks like.
"""

import asyncio
import contextlib
import os
import random
import shlex
import socket
import subprocess
import threading
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

import msgspec

from raft_zmq.processes import adopt_orphans
from raftlab.clusters.calls import open_input, serve
from raftlab.clusters.linux.own_stalls import Lateness
from raftlab.clusters.linux.process_tree import kill_children
from raftlab.clusters.tail import lines_since
from raftlab.servers.clients.client import AWAY_S, HOME_S, ServerClient, ServerHistory, Setup
from raftlab.servers.clients.drivers import STARTING, Driver, Http, run_check
from raftlab.servers.clients.final_reads import read_everything
from raftlab.servers.clients.operations import ServerKeys
from raftlab.servers.server_yaml.server_format import Behavior, HttpClient

__all__ = ["Clients", "Setup", "setup_for"]

TIDY_S = 25.0  # for deleting all keys at the end
WRITE_SHARE = 0.6
SERVICE_CLIENTS = 3  # per Service, in addition to the nodes' clients
BULK_WRITERS = 6
WATCH_S = 0.2  # between the reads that show whether a node responds
PROBES_PER_NODE = 2  # one may still be waiting for its previous read


def setup_for(server: Behavior, nodes: dict[str, str], locate: Callable[[Sequence[str]], list[str]]) -> Setup:
    """Build the client setup. `locate` resolves the file paths in a command's arguments."""
    return Setup(
        nodes,
        locate(shlex.split(server.client)) if isinstance(server.client, str) else server.client,
        operations=server.more_operations,
        rate=server.rate,
        checks={
            name: locate(shlex.split(check)) if isinstance(check, str) else check
            for name, check in server.checks.items()
        },
        recovery_timeout_s=server.recovery_timeout_s,
    )


class Clients:
    """The methods that the lab calls remotely."""

    def __init__(self, setup: Setup) -> None:
        self._setup = setup
        self._written: set[str] = set()
        self._lateness = Lateness()
        self._stop = threading.Event()
        self._stop_bulk = threading.Event()
        self._threads: list[threading.Thread] = []
        self._probes: dict[str, list[ServerClient]] = {}  # the idle ones, by node
        self._open = contextlib.ExitStack()  # resources tied to the current history

    def begin(self, history: str, tag: str) -> str:
        """Start a new history. The tag prefixes all keys, so that they do not collide with other runs."""
        self._end_work()  # after an error, leftover clients would write the new keys but record them in the old history
        self._open.close()
        self._history = ServerHistory(Path(history), self._written)
        self._driver = self._setup.new_driver(self._history.folder)  # for unrecorded operations
        self._open.callback(self._history.close)
        self._open.callback(self._driver.close)
        self._tag = tag
        self._stop.clear()
        return ""

    def _end_work(self) -> None:
        self._stop.set()
        self._stop_bulk.set()
        while self._threads:
            self._threads.pop().join()
        for client in (client for idle in self._probes.values() for client in idle):
            client.close()
        self._probes = {}

    def _in_background(self, work: Callable[..., None], *arguments: object) -> None:
        self._threads.append(threading.Thread(target=work, args=arguments, daemon=True))
        self._threads[-1].start()

    def move(self, node: str, address: str) -> str:
        """Update a node's address."""
        self._setup.nodes[node] = address
        return ""

    def late_s(self) -> float:
        """This process's longest stall since the last call. The server's machine can be busy too."""
        return self._lateness.take()

    def now_s(self) -> float:
        """Unix time, as in the history."""
        return self._history.now_ns() / 1e9

    def read(self, path: str) -> str:
        """Read a file that the clients wrote, for a lab on another machine; "" if it does not exist."""
        return Path(path).read_text(encoding="utf-8", errors="replace") if Path(path).exists() else ""

    def history_since(self, offset_bytes: int) -> str:
        return lines_since(self._history.path, offset_bytes)

    def ask(self, node: str, op: str, key: str, value: str, timeout_s: float, expected: str = "") -> dict[str, Any]:
        """Send an operation to one node without recording it."""
        self._written.add(key)
        return msgspec.structs.asdict(self._driver.ask(self._setup.nodes[node], op, key, value, timeout_s, expected))

    def listens(self, node: str) -> bool:
        """Whether the node accepts a connection. Nothing is sent."""
        host, _, port = self._setup.nodes[node].rpartition(":")
        with contextlib.suppress(OSError), socket.create_connection((host, int(port)), AWAY_S):
            return True
        return False

    def check(self, name: str, node: str) -> str:
        """Run `ready` or `leader` of server.yaml for the node. Returns why it fails; "" if it succeeds."""
        setup = self._setup
        headers = setup.client.headers if isinstance(setup.client, HttpClient) else {}
        return run_check(setup.checks[name], setup.nodes[node], headers, self._history.folder)

    def start(self, count: int, keys: int, seed: int, reads_elsewhere: bool = False) -> str:
        """Start clients in the background: `count` for the nodes, and some for each service.

        With `reads_elsewhere`, a read at another node follows each acknowledged write. That is not the default, because
        the writers would spend a fault waiting for the faulty node.
        """
        self._reads_elsewhere = reads_elsewhere
        self._keys = ServerKeys(self._tag, keys, self._setup.operations)
        nodes = list(self._setup.nodes)
        homes = [nodes[number % len(nodes)] for number in range(count)] + [*self._setup.services] * SERVICE_CLIENTS
        for number, home in enumerate(homes):
            client = ServerClient(f"c{number + 1}", home, self._setup, self._history)
            reads_only = number // len(nodes) % 3 == 2
            rng = random.Random(f"{seed}/{number}")
            self._in_background(self._work, client, rng, reads_only, len(homes) / self._setup.rate)
        return ""

    def _work(self, client: ServerClient, rng: random.Random, reads_only: bool, pause_s: float) -> None:
        client.execute("get", self._keys.unused())
        while not self._stop.is_set():
            if not reads_only and rng.random() < WRITE_SHARE:
                op, key, is_new = self._keys.next_write(rng, self._history.values)
                is_done = client.execute(op, key).result == "ok"
                if is_done and is_new:
                    self._keys.created(key)
                if is_done and self._reads_elsewhere:
                    client.read_elsewhere(key, rng)
                    self._stop.wait(pause_s)  # it counts toward the rate
            else:
                client.execute("get", self._keys.next_read(rng))
            self._stop.wait(pause_s)
        client.close()

    def start_bulk(self, count: int, down: Sequence[str]) -> str:
        """Write `count` new keys as fast as the remaining nodes accept them, or until `stop_bulk`."""
        self._stop_bulk = stop = threading.Event()
        goal = len(self._keys.new) + count
        acknowledged_s = {node: at_s for node, at_s in self.acknowledged().items() if node not in down}
        home = max(acknowledged_s, key=acknowledged_s.__getitem__, default=next(iter(self._setup.nodes)))

        def write(client: ServerClient) -> None:
            while len(self._keys.new) < goal and not stop.is_set():
                if client.execute("put", key := self._keys.unused()).result == "ok":
                    self._keys.new.append(key)
            client.close()

        for _ in range(BULK_WRITERS if len(down) < len(self._setup.nodes) else 0):
            self._in_background(
                write, ServerClient(f"bulk{len(self._threads)}", home, self._setup, self._history, down)
            )
        return ""

    def stop_bulk(self) -> str:
        self._stop_bulk.set()
        return ""

    def connect_probes(self) -> str:
        """Connect idle clients to each node now, because a paused node accepts no connection."""
        for node in self._setup.nodes:
            names = (f"probe{number + 1}-{node}" for number in range(PROBES_PER_NODE))
            self._probes[node] = [ServerClient(name, node, self._setup, self._history) for name in names]
            self.read_newest(node)
        return ""

    def read_newest(self, node: str) -> str:
        """Have the node's idle clients read the most recently written key, in the background."""

        def read(client: ServerClient) -> None:
            client.ask(node, "get", self._history.last_key or self._keys.unused())
            self._probes[node].append(client)

        for _ in range(len(self._probes[node])):
            self._in_background(read, self._probes[node].pop(0))
        return ""

    def watch_nodes(self) -> str:
        """Keep `answered` current until the clients stop. The clients themselves can wait long for a vanished pod."""

        def watch(node: str) -> None:
            with contextlib.closing(self._setup.new_driver(self._history.folder)) as driver:
                while not self._stop.wait(WATCH_S):
                    self._probe(driver, node, AWAY_S)

        for node in self._setup.nodes:
            self._in_background(watch, node)
        return ""

    def answered(self) -> dict[str, float]:
        """When each node last responded."""
        return self._of_nodes(self._history.answered_s)

    def acknowledged(self) -> dict[str, float]:
        """When each node last acknowledged a write."""
        return self._of_nodes(self._history.acknowledged_s)

    def _of_nodes(self, times_s: dict[str, float]) -> dict[str, float]:
        # Clients modify it concurrently
        return {name: at_s for name, at_s in times_s.copy().items() if name in self._setup.nodes}

    def writes(self, since_s: float) -> dict[str, list[float]]:
        """The latencies of the writes that started after `since_s`, keyed by the node that acknowledged them."""
        found: dict[str, list[float]] = {}
        for node, begin_s, duration_s in [*self._history.writes]:
            if begin_s >= since_s and node in self._setup.nodes:
                found.setdefault(node, []).append(duration_s)
        return found

    def stop(self, silent: Sequence[str]) -> str:
        """Stop the clients, and read every key one last time from each responsive node."""
        self._end_work()
        values = self._history.values
        read_everything(
            lambda name, home: ServerClient(name, home, self._setup, self._history),
            [node for node in self._setup.nodes if node not in silent],
            [*dict.fromkeys([*self._keys.shared, *reversed(values)])],
            {key: values[key] for key in (*self._keys.shared, *self._keys.new) if key in values},
            self._setup.recovery_timeout_s,
        )
        return ""

    def probe(self, nodes: Sequence[str]) -> str:
        """Check whether these nodes still respond."""
        for node in nodes:
            self._probe(self._driver, node, HOME_S)
        return ""

    def _probe(self, driver: Driver, node: str, timeout_s: float) -> None:
        """Read a key that is never written, without recording the operation."""
        self._history.note(node, driver.ask(self._setup.nodes[node], "get", f"{self._tag}none", "", timeout_s))

    def delete_all(self) -> None:
        """Delete the clients' data, if the server supports that."""
        nodes, until_s = self._setup.nodes, time.monotonic() + TIDY_S
        if self._setup.tidy:
            subprocess.run([*self._setup.tidy, *nodes.values()], check=False)
        elif self._written and isinstance(self._setup.client, HttpClient) and self._setup.client.delete:
            self._stop.set()  # if the lab has exited, the clients are still writing
            self._stop_bulk.set()
            for thread in self._threads:
                thread.join(HOME_S)
            driver = Http(self._setup.client)
            for key in [*self._written]:
                while not any(
                    driver.ask(address, "delete", key, "", AWAY_S).result == "ok" for address in nodes.values()
                ):
                    if time.monotonic() > until_s:
                        return


async def main() -> None:
    """Run the clients until the input closes."""
    adopt_orphans()
    text, calls = await open_input()
    setup = msgspec.json.decode(text, type=Setup)
    clients = Clients(setup)
    await serve(calls, clients)
    STARTING.acquire()
    kill_children()
    clients.delete_all()
    os._exit(0)  # threads may still be waiting for responses


if __name__ == "__main__":
    asyncio.run(main())
