"""The clients of a server under test. They record what they see in a history that `raftlab verify` can check.

    python -m raftlab.foreign.clients

The first line of the input is a Setup, the others are calls. The process ends with its input.

Each client has a home node and returns to it: otherwise all would stay with the node that responds, and nobody would
notice a split brain. Every third client only reads: otherwise a blocked write would hide how a node responds to reads.
Each client first reads a key that does not exist, which shows the response for a missing key.
"""

import asyncio
import contextlib
import os
import random
import shlex
import subprocess
import threading
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

import msgspec

from raftlab.foreign.answers import STARTING, Http, run_check
from raftlab.foreign.client import AWAY_S, HOME_S, Client, History, Setup
from raftlab.foreign.contract import Behavior, HttpClient
from raftlab.foreign.final_reads import read_everything
from raftlab.foreign.keys import Keys
from raftlab.remote.calls import open_input, serve
from raftlab.remote.children import adopt_orphans, kill_children
from raftlab.remote.lateness import Lateness
from raftlab.remote.tail import lines_since

__all__ = ["Clients", "Setup", "setup_for"]

TIDY_S = 25.0  # for deleting all keys at the end
WRITE_SHARE = 0.6
SERVICE_CLIENTS = 3  # of each service, besides those of the nodes
BULK_WRITERS = 6
PROBES_PER_NODE = 2  # one may still wait for the response to its last read


def setup_for(server: Behavior, nodes: dict[str, str], locate: Callable[[Sequence[str]], list[str]]) -> Setup:
    """The setup of the clients. `locate` adds the paths of the files to the words of a command."""
    return Setup(
        nodes,
        locate(shlex.split(server.client)) if isinstance(server.client, str) else server.client,
        operations=server.more_operations,
        rate=server.rate,
        checks={name: locate(shlex.split(one)) if isinstance(one, str) else one for name, one in server.checks.items()},
    )


class Clients:
    """The calls of the lab."""

    def __init__(self, setup: Setup) -> None:
        self._setup = setup
        self._written: set[str] = set()
        self._lateness = Lateness()
        self._stop = threading.Event()
        self._stop_bulk = threading.Event()
        self._threads: list[threading.Thread] = []
        self._probes: dict[str, list[Client]] = {}  # the idle ones, by node
        self._open = contextlib.ExitStack()  # what belongs to one history

    def begin(self, history: str, tag: str) -> str:
        """Begin a history. The tag is part of all keys, so that no other run has them."""
        self._end_work()  # after an error, earlier clients would write the new keys, and record it in their old history
        self._open.close()
        self._history = History(Path(history), self._written)
        self._asker = self._setup.asker(self._history.folder)  # for operations without a record
        self._open.callback(self._history.close)
        self._open.callback(self._asker.close)
        self._tag = tag
        self._stop.clear()
        return ""

    def _end_work(self) -> None:
        self._stop.set()
        self._stop_bulk.set()
        while self._threads:
            self._threads.pop().join()
        for client in (one for idle in self._probes.values() for one in idle):
            client.close()
        self._probes = {}

    def _in_background(self, work: Callable[..., None], *arguments: object) -> None:
        self._threads.append(threading.Thread(target=work, args=arguments, daemon=True))
        self._threads[-1].start()

    def move(self, node: str, address: str) -> str:
        """A node has a new address."""
        self._setup.nodes[node] = address
        return ""

    def late_s(self) -> float:
        """The longest time since the last call that this process was late: the server's machine can be busy too."""
        return self._lateness.take()

    def now_s(self) -> float:
        """Unix time, as in the history."""
        return self._history.now_ns() / 1e9

    def read(self, path: str) -> str:
        """The content of a file that the clients have written, for a lab on another machine; "" without the file."""
        return Path(path).read_text(encoding="utf-8", errors="replace") if Path(path).exists() else ""

    def history_since(self, offset_bytes: int) -> str:
        return lines_since(self._history.path, offset_bytes)

    def ask(self, node: str, op: str, key: str, value: str, timeout_s: float, expected: str = "") -> dict[str, Any]:
        """Ask one node, without a record."""
        self._written.add(key)
        return msgspec.structs.asdict(self._asker.ask(self._setup.nodes[node], op, key, value, timeout_s, expected))

    def check(self, name: str, node: str) -> str:
        """Run `ready` or `leader` of server.yaml for the node. Returns why it fails; "" if it succeeds."""
        setup = self._setup
        headers = setup.client.headers if isinstance(setup.client, HttpClient) else {}
        return run_check(setup.checks[name], setup.nodes[node], headers, self._history.folder)

    def start(self, count: int, keys: int, seed: int) -> str:
        """Start clients in the background: `count` for the nodes, and some for each service."""
        self._keys = Keys(self._tag, keys, self._setup.operations)
        nodes = list(self._setup.nodes)
        homes = [nodes[number % len(nodes)] for number in range(count)] + [*self._setup.services] * SERVICE_CLIENTS
        for number, home in enumerate(homes):
            client = Client(f"c{number + 1}", home, self._setup, self._history)
            reads_only = number // len(nodes) % 3 == 2
            rng = random.Random(f"{seed}/{number}")
            self._in_background(self._work, client, rng, reads_only, len(homes) / self._setup.rate)
        return ""

    def _work(self, client: Client, rng: random.Random, reads_only: bool, pause_s: float) -> None:
        client.execute("get", self._keys.unused())
        while not self._stop.is_set():
            if not reads_only and rng.random() < WRITE_SHARE:
                op, key, is_new = self._keys.next_write(rng, self._history.values)
                if client.execute(op, key).result == "ok" and is_new:
                    self._keys.created(key)
            else:
                client.execute("get", self._keys.next_read(rng))
            self._stop.wait(pause_s)
        client.close()

    def start_bulk(self, count: int, down: Sequence[str]) -> str:
        """Write this many new keys as fast as the nodes that are not down accept them, or until `stop_bulk`."""
        self._stop_bulk = stop = threading.Event()
        goal = len(self._keys.new) + count
        acknowledged_s = {node: at_s for node, at_s in self.acknowledged().items() if node not in down}
        home = max(acknowledged_s, key=acknowledged_s.__getitem__, default=next(iter(self._setup.nodes)))

        def write(client: Client) -> None:
            while len(self._keys.new) < goal and not stop.is_set():
                if client.execute("put", key := self._keys.unused()).result == "ok":
                    self._keys.new.append(key)
            client.close()

        for _ in range(BULK_WRITERS if len(down) < len(self._setup.nodes) else 0):
            self._in_background(write, Client(f"bulk{len(self._threads)}", home, self._setup, self._history, down))
        return ""

    def stop_bulk(self) -> str:
        self._stop_bulk.set()
        return ""

    def connect_probes(self) -> str:
        """Connect idle clients to each node now, because a paused node accepts no connection."""
        for node in self._setup.nodes:
            names = (f"probe{number + 1}-{node}" for number in range(PROBES_PER_NODE))
            self._probes[node] = [Client(name, node, self._setup, self._history) for name in names]
            self.read_newest(node)
        return ""

    def read_newest(self, node: str) -> str:
        """Let the idle clients of the node read the key that was written last, in the background."""

        def read(client: Client) -> None:
            client.ask(node, "get", self._history.last_key or self._keys.unused())
            self._probes[node].append(client)

        for _ in range(len(self._probes[node])):
            self._in_background(read, self._probes[node].pop(0))
        return ""

    def answered(self) -> dict[str, float]:
        """When each node answered last."""
        return self._of_nodes(self._history.answered_s)

    def acknowledged(self) -> dict[str, float]:
        """When each node acknowledged a write last."""
        return self._of_nodes(self._history.acknowledged_s)

    def _of_nodes(self, times_s: dict[str, float]) -> dict[str, float]:
        return {name: at_s for name, at_s in times_s.copy().items() if name in self._setup.nodes}  # clients add to it

    def writes(self, since_s: float) -> dict[str, list[float]]:
        """The durations of the writes that began since then, by the node that acknowledged them."""
        found: dict[str, list[float]] = {}
        for node, begin_s, duration_s in [*self._history.writes]:
            if begin_s >= since_s and node in self._setup.nodes:
                found.setdefault(node, []).append(duration_s)
        return found

    def stop(self, silent: Sequence[str]) -> str:
        """Stop the clients, and read every key once more from each node that is not silent."""
        self._end_work()
        values = self._history.values
        read_everything(
            lambda name, home: Client(name, home, self._setup, self._history),
            [node for node in self._setup.nodes if node not in silent],
            [*dict.fromkeys([*self._keys.shared, *reversed(values)])],
            {key: values[key] for key in self._keys.new},
        )
        return ""

    def probe(self, nodes: Sequence[str]) -> str:
        """Find out whether these nodes still answer, with a read of a key that nobody writes."""
        for node in nodes:
            self._history.note(node, self._asker.ask(self._setup.nodes[node], "get", f"{self._tag}none", "", HOME_S))
        return ""

    def delete_all(self) -> None:
        """Delete what the clients have written, if there is a way."""
        nodes, until_s = self._setup.nodes, time.monotonic() + TIDY_S
        if self._setup.tidy:
            subprocess.run([*self._setup.tidy, *nodes.values()], check=False)
        elif self._written and isinstance(self._setup.client, HttpClient) and self._setup.client.delete:
            self._stop.set()  # without the lab, they still write
            self._stop_bulk.set()
            for thread in self._threads:
                thread.join(HOME_S)
            asker = Http(self._setup.client)
            for key in [*self._written]:
                while not any(
                    asker.ask(address, "delete", key, "", AWAY_S).result == "ok" for address in nodes.values()
                ):
                    if time.monotonic() > until_s:
                        return


async def main() -> None:
    """Run clients until the input ends."""
    adopt_orphans()
    text, calls = await open_input()
    setup = msgspec.json.decode(text, type=Setup)
    clients = Clients(setup)
    await serve(calls, clients)
    STARTING.acquire()
    kill_children()
    clients.delete_all()
    os._exit(0)  # threads may still wait for answers


if __name__ == "__main__":
    asyncio.run(main())
