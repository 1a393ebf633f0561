"""Let Helm install a user's charts. It waits for their hooks, and the lab diagnoses the pods in the meantime."""

import json
import subprocess
from collections.abc import Sequence

from raftlab.foreign.manifests.inspection import mapping_at
from raftlab.foreign.manifests.rendering import Manifest
from raftlab.remote.kubernetes.objects import labels_of
from raftlab.remote.kubernetes.pod_states import POLL_S
from raftlab.remote.kubernetes.release import Release

HOOK_S = 240.0  # less than the lab waits for the nodes, so that Helm names a hook that never ends
RECORDS = "owner=helm"  # selects the Secrets in which Helm records its releases
BY_THE_LAB = "installed-by=raftlab"  # a label of such a Secret
OWNER = ("meta.helm.sh/release-namespace", "meta.helm.sh/release-name")  # annotations of a release's objects


class HelmError(Exception):
    """`helm install` has failed. The message is Helm's, and may quote the chart's values."""


class Charts:
    """The charts among the manifests. Helm installs them one after another."""

    def __init__(self, release: Release, manifests: Sequence[Manifest]) -> None:
        self._release = release
        self._waiting = [manifest for manifest in manifests if manifest.release]
        self._helm: subprocess.Popen[str] | None = None

    def advance(self) -> bool:
        """Continue the installation for a moment. Returns whether it is complete. Raises HelmError."""
        while self._waiting:
            self._helm = self._helm or self._start(self._waiting[0])
            try:
                _, errors = self._helm.communicate(timeout=POLL_S)
            except subprocess.TimeoutExpired:
                return False

            if self._helm.returncode:
                raise HelmError(errors.strip())
            self._helm, self._waiting = None, self._waiting[1:]
        return True

    def stop(self) -> None:
        """Stop waiting for a hook. What Helm has created so far stays."""
        if self._helm and self._helm.poll() is None:
            self._helm.kill()
            self._helm.communicate()

    def _start(self, chart: Manifest) -> "subprocess.Popen[str]":
        # No --wait: Helm would hold back a post-install Job until the nodes are ready, and they may need that Job.
        where = (f"--kube-context={self._release.context}", f"--namespace={self._release.namespace}")
        options = (f"--timeout={HOOK_S:g}s", f"--labels={BY_THE_LAB}")
        command = ["helm", *where, "install", *options, *chart.helm_arguments]
        return subprocess.Popen(
            command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, encoding="utf-8", errors="replace"
        )


def releases_of(cluster: Release, selector: str = RECORDS) -> list[tuple[str, str]]:
    """The namespace and the name of each Helm release in the cluster."""
    output = cluster.kubectl("get", "secrets", "--all-namespaces", "-ojson", f"--selector={selector}")
    records = json.loads(output)["items"]
    return sorted({(record["metadata"]["namespace"], labels_of(record)["name"]) for record in records})


def forget(release: Release, name: str) -> None:
    """Free a release's name. Unlike `helm uninstall`, this deletes none of its objects."""
    release.kubectl("delete", "secrets", f"--selector={RECORDS},name={name}")


def adopt(release: Release, name: str, target: str) -> None:
    """Helm installs over an existing object only if it has these marks. An object of another release stays as it is."""
    output = release.kubectl("get", target, "--ignore-not-found", "-ojson")
    if not output.strip():
        return

    annotations = mapping_at(json.loads(output), "metadata", "annotations")
    if tuple(map(annotations.get, OWNER)) not in releases_of(release):
        owner = dict(zip(OWNER, (release.namespace, name), strict=True))
        marks = {"labels": {"app.kubernetes.io/managed-by": "Helm"}, "annotations": owner}
        release.kubectl("patch", target, "--type=merge", f"--patch={json.dumps({'metadata': marks})}")
