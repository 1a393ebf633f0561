"""A cluster of real node processes with the measurements and operations of the benchmark."""

import contextlib
import os
import time
import urllib.request
from pathlib import Path
from random import Random

from prometheus_client.parser import text_string_to_metric_families

from raft_zmq.errors import RaftLabError
from raft_zmq.local import cluster as local
from raft_zmq.local.ports import HOST
from tests.support.running_cluster import RunningCluster
from tests.support.waiting import wait_until


def resident_bytes(pid: int) -> int:
    """Return the memory of a process."""
    return int(Path(f"/proc/{pid}/statm").read_text(encoding="utf-8").split()[1]) * os.sysconf("SC_PAGE_SIZE")


class Cluster(RunningCluster):
    """A cluster as in the integration tests."""

    def elections(self) -> int:
        """Return how many leaders the cluster has elected."""
        return sum(len(self.events(name, "became_leader")) for name in self.names)

    def wait_until_level(self) -> None:
        """Wait until every node is ready and has applied all entries that are committed now."""
        committed = self.status(self.leader())["commit_index"]

        def level() -> bool:
            statuses = [self.status(name) for name in self.names]
            return all(status.get("ready") and status["last_applied"] >= committed for status in statuses)

        wait_until(level, "every node to catch up")

    def metrics(self, name: str) -> dict[str, float]:
        """Return the metrics of a node by name. Labels are ignored."""
        with urllib.request.urlopen(f"http://{HOST}:{self.node(name).http_port}/metrics", timeout=5) as response:
            families = text_string_to_metric_families(response.read().decode())
            return {sample.name: sample.value for family in families for sample in family.samples}

    def start_outside(self, *names: str) -> list[str]:
        """Start nodes that are not members yet. Return the arguments for `raftctl members add`."""
        servers = []
        for name in names:
            node = local.add(self.directory, name)
            self.names.append(name)
            servers.append(f"{name}={HOST}:{node.peer_port}:{node.client_port}")
        return servers

    def change_members(self, *arguments: str) -> None:
        """Run `raftctl members`, and retry while another change is in progress, or after the leader has changed."""
        may_be_done = False

        def done() -> bool:
            nonlocal may_be_done
            result = self.raftctl("members", *arguments)
            is_repeated = "expected new nodes" in result.stderr or "names of existing members" in result.stderr
            if result.returncode == 0 or (may_be_done and is_repeated):
                return True
            may_be_done |= "take effect" in result.stderr
            assert any(text in result.stderr for text in ("in progress", "not ready", "take effect")), result
            return False

        wait_until(done, f"raftctl members {' '.join(arguments)}")

    def transfer(self, target: str = "") -> str:
        """Transfer leadership, with retries, and return the new leader."""
        before = self.leader()

        def moved() -> bool:
            with contextlib.suppress(RaftLabError):  # the status shows whether the leader changed
                client.transfer(target)
            return self.leader() == target if target else self.leader() != before

        with self.client(timeout_s=10.0) as client:
            wait_until(moved, f"a leadership transfer to {target or 'another node'}")
        return self.leader()

    def elect_on_slow_disks(self, sync_s: tuple[float, float], random: Random) -> tuple[float, int]:
        """Pause the leader until another node leads. Return the seconds and the terms that this took.

        Meanwhile, the duration of a sync changes at random between the two limits.
        """
        old, term = self.leader_and_term()
        others = [name for name in self.names if name != old]

        def elected() -> bool:
            for name in others:
                client.fault(self.address(name), "slow_disk", seconds=random.uniform(*sync_s))
            return any(status["role"] == "leader" and status["term"] > term for status in self.statuses().values())

        with self.client() as client:
            self.pause(old)
            start_s = time.monotonic()
            wait_until(elected, "another leader")
            seconds = time.monotonic() - start_s
        terms = max(status["term"] for status in self.statuses().values()) - term
        self.resume(old)
        return seconds, terms
