"""The options of a run."""

import contextlib
import json
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import msgspec

from raft_zmq.errors import RaftLabError
from raft_zmq.local import cluster as local
from tests.support.running_cluster import Setting
from tools.benchmark.cluster import Cluster

ROOT = Path(__file__).parents[2]
FOLDER = ROOT / "build" / "performance"  # clusters and etcd store their data here, on the same disk


class Plan(msgspec.Struct, frozen=True):
    """The options of a run, for every row."""

    quick: bool
    match: str = ""  # selects features by their name

    def choose[T](self, full: T, quick: T) -> T:
        """Return the value for a full or for a quick run."""
        return quick if self.quick else full

    @contextlib.contextmanager
    def cluster(self, **settings: Setting) -> Iterator[Cluster]:
        """Run three new nodes during a `with` block. After an error, their folder remains."""
        folder = FOLDER / "cluster"
        if (folder / "cluster.yaml").exists():
            local.down(folder)  # the nodes of a run that was killed
        shutil.rmtree(folder, ignore_errors=True)
        try:
            yield Cluster(folder, ["n1", "n2", "n3"], settings)
        finally:
            local.down(folder)
        shutil.rmtree(folder)


def run_json(command: list[str], timeout_s: float, **options: Any) -> dict[str, Any]:
    """Run a command and return the JSON object in its last line."""
    done = subprocess.run(command, capture_output=True, text=True, timeout=timeout_s, check=False, **options)
    if done.returncode:
        raise RaftLabError(f"{' '.join(command)} failed: {done.stderr.strip() or done.stdout.strip()}")
    found: dict[str, Any] = json.loads(done.stdout.splitlines()[-1])
    return found
