"""The client of playbooks/check.yml. It injects no faults, and removes its keys.

It runs as `python -c` in the release's client image. That image may be older than this file, so import only what
version 0.12.0 has. The last line of the output is the report, in JSON.
"""

import datetime
import json
import os
import signal
import sys
import time
from collections import defaultdict
from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from typing import Any

from raft_zmq.cli.node_config import config_beside_node
from raft_zmq.client.client import RaftClient
from raft_zmq.client.engine import Engine
from raft_zmq.errors import RaftLabError

try:
    from raftlab.clusters.workload.clients import Keys, Workload, run
    from raftlab.clusters.workload.history import HistoryWriter
except ModuleNotFoundError:  # in the image of version 0.13.0
    from raftlab.workload.clients import Keys, Workload, run  # type: ignore[no-redef]
    from raftlab.workload.history import HistoryWriter  # type: ignore[no-redef]

KEYS = 5
CLIENTS = 4
WORKLOAD_S = 3.0
PAUSE_S = 0.01  # limits the load on a cluster in use to 400 operations per second
TIMEOUT_S = 10.0
WAIT_S = 15.0
POLL_S = 0.05
MARGIN_S = 1.0  # between the nodes' readiness and the period, because their clocks may differ from the client's


class Probe:
    """One run. `period` has the fields of raftlab.verdict.parsers.evidence_file.Period."""

    def __init__(self, client: RaftClient, prefix: str) -> None:
        self._client = client
        self._prefix = prefix
        self._seen: dict[tuple[object, ...], dict[str, Any]] = {}  # without repetitions
        self.period: dict[str, Any] = {"begin": _now(), "members": [], "problems": []}

    def run(self, history: Path, service: str = "") -> None:
        try:
            self._client.delete(self._prefix.encode())  # makes nodes log a line, even if their log was just rotated
            self._observe_until(self._all_are_ready)
            if service:
                self._ask_through(service)
            time.sleep(MARGIN_S)

            self.period["begin"] = _now()
            try:
                self._run_workload(history)
            finally:
                self._remove_keys()

            self.period["written_index"] = self._client.status().commit_index
            self._observe_until(self._all_are_comparable)
        except RaftLabError as error:
            self.period["problems"].append(f"The client stopped: {error}")
        self.period["observations"] = list(self._seen.values())

    def _ask_through(self, service: str) -> None:
        """Request a status through the Service, and record a problem if no node responds.

        The other requests go to the nodes' own addresses, but applications use the Service.
        """
        try:
            self._client.status(service)
        except RaftLabError as error:
            self.period["problems"].append(f"No node responded through the Service {service}: {error}")

    def _run_workload(self, history: Path) -> None:
        workload = Workload(
            tag=self._prefix,
            clients=CLIENTS,
            keys=KEYS,
            seconds=WORKLOAD_S,
            seed=self._prefix,
            timeout_s=TIMEOUT_S,
            pause_s=PAUSE_S,
        )
        with closing(Engine(self._client.config)) as engine, HistoryWriter(history) as writer:
            counts = run(engine, workload, writer)
        if counts["ok"] < counts.total():
            self.period["problems"].append(f"Only {counts['ok']} of {counts.total()} operations succeeded.")

    def _remove_keys(self) -> None:
        try:
            for key in Keys(KEYS, self._prefix).all():
                self._client.delete(key.encode())
        except RaftLabError as error:
            self.period["problems"].append(f"Keys may remain; `raftctl scan {self._prefix}/` lists them: {error}")

    def _observe_until(self, is_done: Callable[[], bool]) -> None:
        """Record statuses. After a timeout, the checker names the nodes whose evidence is missing."""
        self._seen.clear()
        ends_s = time.monotonic() + WAIT_S
        self._observe()
        while not is_done() and time.monotonic() < ends_s:
            time.sleep(POLL_S)
            self._observe()

    def _observe(self) -> None:
        leader = self._client.status()
        self.period["members"] = sorted({*leader.voters, *leader.outgoing, *leader.learners})

        for node in self._client.survey():
            status = node.status
            if status and status.ready and status.leader_id and status.node_id in self.period["members"]:
                seen = {
                    "node": status.node_id,
                    "term": status.term,
                    "leader": status.leader_id,
                    "applied": status.last_applied,
                    "digest": status.digest,
                }
                self._seen.setdefault(tuple(seen.values()), {"ts": _now(), **seen})

    def _all_are_ready(self) -> bool:
        return {seen["node"] for seen in self._seen.values()} >= set(self.period["members"])

    def _all_are_comparable(self) -> bool:
        """Whether reports of equal indexes connect all members. Other clients may keep writing."""
        nodes_at = defaultdict(set)
        for seen in self._seen.values():
            if seen["applied"] >= self.period["written_index"]:
                nodes_at[seen["applied"]].add(seen["node"])

        connected = next(iter(nodes_at.values()), set())
        for _ in self.period["members"]:
            connected = connected.union(*(nodes for nodes in nodes_at.values() if nodes & connected))
        return bool(connected >= set(self.period["members"]))


def _now() -> str:
    return datetime.datetime.now(datetime.UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ")


def main(prefix: str, history: Path, service: str = "") -> None:
    if os.environ.get("RAFT_STATE_MACHINE"):  # from `envFrom`, which the playbook cannot see
        sys.exit("A custom state machine must not receive key-value operations. Use `helm test`.")

    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that deleting the pod also removes the keys
    history.touch()

    with RaftClient(config_beside_node(Path(os.environ["RAFT_CONFIG"])), timeout_s=TIMEOUT_S) as client:
        probe = Probe(client, prefix)
        probe.run(history, service)
    print(json.dumps({"period": probe.period, "history": history.read_text(encoding="utf-8")}))


if __name__ == "__main__":
    main(sys.argv[1], Path(sys.argv[2]), *sys.argv[3:])
