"""Let Helm install a user's charts. It waits for their hooks, and the lab diagnoses the pods in the meantime."""

import subprocess
from collections.abc import Sequence

from raftlab.foreign.manifests.rendering import Manifest
from raftlab.remote import programs
from raftlab.remote.kubernetes.objects import Object, name_of
from raftlab.remote.kubernetes.pod_states import POLL_S
from raftlab.remote.kubernetes.release import Release

HOOK_S = 240.0  # less than the lab waits for the nodes, so that Helm names a hook that never ends


class HelmError(Exception):
    """`helm install` has failed. The message is Helm's, and may quote the chart's values."""


class Charts:
    """The charts among the manifests. Helm installs them one after another."""

    def __init__(self, release: Release, manifests: Sequence[Manifest]) -> None:
        self._release = release
        self._charts = [manifest for manifest in manifests if manifest.release]
        self._waiting = list(self._charts)
        self._helm: subprocess.Popen[str] | None = None

    @property
    def names(self) -> list[str]:
        return [chart.release for chart in self._charts]

    def namespace(self) -> Object:
        """The namespace must exist first. If a chart also defines it, Helm needs these marks to adopt it."""
        name = self._release.namespace
        metadata: Object = {"name": name}
        for chart in self._charts:
            if any((found["kind"], name_of(found)) == ("Namespace", name) for found in chart.objects):
                owner = {"meta.helm.sh/release-name": chart.release, "meta.helm.sh/release-namespace": name}
                metadata |= {"labels": {"app.kubernetes.io/managed-by": "Helm"}, "annotations": owner}
        return {"apiVersion": "v1", "kind": "Namespace", "metadata": metadata}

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
        command = [*_helm(self._release), "install", f"--timeout={HOOK_S:g}s", *chart.helm_arguments]
        return subprocess.Popen(
            command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, encoding="utf-8", errors="replace"
        )


def uninstall(release: Release, name: str) -> None:
    """Helm reports an error if the chart's namespace goes with it. A release that remains fails the next install."""
    programs.run([*_helm(release), "uninstall", "--no-hooks", "--wait", "--cascade=foreground", "--", name])


def _helm(release: Release) -> list[str]:
    return ["helm", f"--kube-context={release.context}", f"--namespace={release.namespace}"]
