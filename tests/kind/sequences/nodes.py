"""Observe the nodes of the release `raft`."""

import base64
import json
import time
from functools import partial
from pathlib import Path
from typing import Any

from tests.kind.release import Release, wait_for

KEYS_ARRIVE_S = 120  # as security.md promises
PROBE = Path(__file__).with_name("probe.py").read_text()


class Nodes(Release):
    """The release's pods, and what their nodes report."""

    def statuses(self, pod: str = "raft-0") -> dict[str, dict[str, Any]]:
        """Return the status of each node that responds."""
        surveyed = json.loads(self.in_pod("raftctl", "status", "--json", pod=pod).stdout or "[]")
        return {node["node_id"]: node["status"] for node in surveyed if node["status"]}

    def machines(self) -> dict[str, str]:
        """Return the machine of each pod."""
        columns = "--output=custom-columns=:.metadata.name,:.spec.nodeName"
        listed = self.kubectl("get", "pods", "--selector=app.kubernetes.io/component=server", "--no-headers", columns)
        return dict(line.split() for line in listed.splitlines())

    def read_markers(self, configurations: dict[str, str]) -> dict[str, list[str] | None]:
        """Return the markers that each client configuration can read, or None if it is rejected."""
        command = ("exec", "--stdin", "raft-0", "--", "python", "-c", PROBE)
        return json.loads(self.kubectl(*command, text=json.dumps(configurations)))

    def wait_for_keys(self, *, hurry: bool = True) -> None:
        """Wait until every pod has the current cluster secret and clients.

        The kubelet refreshes a pod's files about once a minute, or when the pod changes. `hurry` therefore annotates
        the pods, one after another, so that the nodes still disagree for a while.
        """
        listed = self.kubectl("get", "secret/raft-secret", "configmap/raft", "--output=json")
        secret, settings = (item["data"] for item in json.loads(listed)["items"])
        expected = base64.b64decode(secret["cluster.secret"]).decode() + settings["clients.yaml"]
        until_s = time.monotonic() + KEYS_ARRIVE_S

        for pod in self.machines():
            if self._has_keys(pod, expected):
                continue
            if hurry:
                self.kubectl("annotate", "pod", pod, "--overwrite", f"refreshed={time.time_ns()}")
            wait_for(partial(self._has_keys, pod, expected), until_s - time.monotonic(), f"the current keys in {pod}")

    def _has_keys(self, pod: str, expected: str) -> bool:
        return self.in_pod("cat", "/etc/raft/cluster.secret", "/etc/raft/clients.yaml", pod=pod).stdout == expected
