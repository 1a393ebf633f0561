"""Let Helm install a user's charts. It waits for their hooks, and the lab diagnoses the pods in the meantime."""

import json
import re
import subprocess
from collections.abc import Sequence

import click

from raftlab.clusters.kubernetes import helm
from raftlab.clusters.kubernetes.pod_states import POLL_S
from raftlab.clusters.kubernetes.release import Release
from raftlab.servers.manifests.inspection import mapping_at
from raftlab.servers.manifests.rendering import RenderedManifest

HOOK_S = 240.0  # less than the lab waits for the nodes, so that Helm names a hook that never ends
BY_THE_LAB = "installed-by=raftlab"  # a label of Helm's record of a release
OWNER = ("meta.helm.sh/release-namespace", "meta.helm.sh/release-name")  # annotations of a release's objects
ERROR = re.compile(r"^Error: ", re.MULTILINE)  # it follows the warnings
UNKNOWN_FIELD = re.compile(r'unknown field \\?"([^"\\]+)')  # newer versions of Helm 3 escape the quotes


class HelmError(Exception):
    """`helm install` has failed or dropped a field. The message may quote the chart's values."""


class Charts:
    """The charts among the manifests. Helm installs them one after another."""

    def __init__(self, release: Release, manifests: Sequence[RenderedManifest]) -> None:
        self._release = release
        self._waiting = [manifest for manifest in manifests if manifest.release]
        self._helm: subprocess.Popen[bytes] | None = None
        self._warnings_shown = 0  # of the current chart

    def advance(self) -> bool:
        """Continue the installation for a moment. Returns whether it is complete. Raises HelmError."""
        while self._waiting:
            self._helm = self._helm or self._start(self._waiting[0])
            try:
                _, output = self._helm.communicate(timeout=POLL_S)
            except subprocess.TimeoutExpired as running:
                # A hook may wait in vain because of a dropped field.
                whole_lines, _, _ = (running.stderr or b"").rpartition(b"\n")
                self._check_warnings(whole_lines.decode(errors="replace"))
                return False

            text = output.decode(errors="replace")
            self._check_warnings(text)
            if self._helm.returncode:
                raise HelmError(ERROR.split(text, maxsplit=1)[-1].strip())
            self._helm, self._waiting = None, self._waiting[1:]
            self._warnings_shown = 0
        return True

    def _check_warnings(self, output_so_far: str) -> None:
        """Show the new warnings. Helm 3 only warns of an unknown field, which kubectl and Helm 4 reject."""
        warnings = ERROR.split(output_so_far)[0]
        for line in warnings.splitlines()[self._warnings_shown :]:
            click.echo(f"helm: {line}")
            self._warnings_shown += 1

        if fields := UNKNOWN_FIELD.findall(warnings):
            raise HelmError(", ".join(f'unknown field "{field}"' for field in fields))

    def stop(self) -> None:
        """Stop waiting for a hook. What Helm has created so far stays."""
        if self._helm and self._helm.poll() is None:
            self._helm.kill()
            self._helm.communicate()

    def _start(self, chart: RenderedManifest) -> subprocess.Popen[bytes]:
        # No --wait: Helm would hold back a post-install Job until the nodes are ready, and they may need that Job.
        options = (f"--timeout={HOOK_S:g}s", f"--labels={BY_THE_LAB}")
        command = helm.command(self._release, "install", *options, *chart.helm_arguments)
        return subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)


def adopt(release: Release, name: str, target: str) -> None:
    """Label and annotate the object `target`, if it exists, as belonging to the Helm release `name`.

    Helm installs over an existing object only if it has these marks. An object of another release stays as it is.
    """
    output = release.kubectl("get", target, "--ignore-not-found", "-ojson")
    if not output.strip():
        return

    annotations = mapping_at(json.loads(output), "metadata", "annotations")
    if tuple(map(annotations.get, OWNER)) not in helm.releases(release):
        owner = dict(zip(OWNER, (release.namespace, name), strict=True))
        marks = {"labels": {"app.kubernetes.io/managed-by": "Helm"}, "annotations": owner}
        release.kubectl("patch", target, "--type=merge", f"--patch={json.dumps({'metadata': marks})}")
