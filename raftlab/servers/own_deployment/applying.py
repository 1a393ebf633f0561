"""Apply a user's manifests: first the nodes and what they need, then the charts, and later the user's clients."""

import json
import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from pathlib import Path

import click

from raft_zmq.errors import RaftLabError
from raft_zmq.waiting import wait
from raftlab.clusters.evidence.allowed import allowed_finding, allowed_phrases
from raftlab.clusters.kubernetes import helm
from raftlab.clusters.kubernetes.diagnosis import diagnose
from raftlab.clusters.kubernetes.diagnosis.finding import Finding
from raftlab.clusters.kubernetes.diagnosis.objects import Objects
from raftlab.clusters.kubernetes.diagnosis.reading import read_objects
from raftlab.clusters.kubernetes.diagnosis.watching import DeploymentError, watch
from raftlab.clusters.kubernetes.objects import Object, field_of, is_ready, name_of, statuses_of
from raftlab.clusters.kubernetes.pod_logs import read_runs
from raftlab.clusters.kubernetes.pod_states import POLL_S, START_S, get_pods
from raftlab.clusters.kubernetes.release import Release
from raftlab.servers.manifests.inspection import mapping_at, may_be_custom
from raftlab.servers.manifests.rendering import RenderedManifest, installed_by_helm, objects_of
from raftlab.servers.own_deployment.charts import BY_THE_LAB, Charts, HelmError, adopt
from raftlab.servers.pods.node_pods import workload_of

CLIENT_KINDS = ("Pod", "Job")
# A second run does not delete these objects, because they hold data.
KEPT_KINDS = ("Namespace", "PersistentVolume", "PersistentVolumeClaim", "StorageClass", "CustomResourceDefinition")
NAME = re.compile(r"[\w.:-]+")  # kubectl would refuse to delete some other names, in every later run
RECORD = "raftlab-applied"  # a ConfigMap with the objects of plain manifests that the next run deletes
SIGNS_OF_OVERLOAD = ("No response within", "timed out", "Timeout", "Unable to connect", "was refused", "InternalError")
SIGNS_OF_KEPT_OBJECT = (
    *("immutable", "error when patching", "can not be less than", "updates to"),
    *("already exists", "cannot be imported"),
)
SIGNS_OF_HOOK = ("failed pre-install", "failed post-install")
SIGNS_OF_UNKNOWN_FIELD = ('unknown field "', "field not declared in schema")
SIGNS_OF_REJECTION = (  # among Helm's many errors
    *("no matches for kind", " is invalid", "cannot be handled as"),
    *("failed to create typed patch object", "failed to convert new object"),  # Helm 4 uses server-side apply
)
SIGNS_OF_CUSTOM_KIND = ("no matches for kind", "ensure CRDs are installed")
SEE_TERMINAL = "The terminal shows the whole message."
THEIRS = "--selector=app.kubernetes.io/managed-by!=raftlab"


class AppliedObjects:
    """The objects of the manifests, as kubectl reads them. `pods` and `service` are as in the server file."""

    def __init__(
        self, release: Release, manifests: Sequence[RenderedManifest], pods: str = "", service: str = ""
    ) -> None:
        self.release = release
        self._pods, self._service = pods, service.partition(":")[0]
        self._has_custom_kinds = any(map(may_be_custom, objects_of(manifests)))
        self._manifests = manifests
        self._charts = Charts(release, manifests)

        plain = [manifest for manifest in manifests if manifest.objects and not manifest.release]
        objects = [found for manifest in plain for found in self._as_json(manifest)]
        for metadata in (found.setdefault("metadata", {}) for found in objects):
            if "generateName" in metadata:  # `apply` needs a name, and so does the next run's deletion
                metadata.setdefault("name", f"{metadata['generateName']}lab")

        self._held_back = [found for found in objects if _is_client(found)]
        self._rest = [found for found in objects if not _is_client(found)]

        in_charts = objects_of(manifest for manifest in manifests if manifest.release)
        self.clients = [*self._held_back, *filter(_is_client, in_charts)]

    def _as_json(self, manifest: RenderedManifest) -> list[Object]:
        """Parsers of YAML disagree about values such as 1e3, so kubectl reads what it will apply."""
        options = ("--dry-run=client", "--validate=false", "-ojson", "--filename=-")
        try:
            output = self.release.kubectl("create", *options, text=manifest.text)
        except RaftLabError as error:
            raise self._error(manifest.source, str(error).replace("STDIN", manifest.source)) from None
        return [found for found in _decode(output) if _is_installed(found)]

    def start_nodes(self, selector: str, count: int, timeout_s: float = START_S) -> None:
        """Replace the objects of the previous run, and wait for the nodes. Raises RaftLabError."""
        self._remove_releases()
        self._replace_record()
        self._apply([{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": self.release.namespace}}])
        self._adopt_kept_objects()
        self._apply(self._rest)
        self.wait_for_nodes(selector, count, timeout_s)

    def wait_for_nodes(self, selector: str, count: int, timeout_s: float) -> None:
        def are_ready() -> bool:
            if not self._advance_charts():
                return False

            pods = get_pods(self.release, f"--selector={selector}")
            nodes = filter(workload_of, pods)  # a client may have their labels
            return sum(map(is_ready, nodes)) == count

        with only_allowed_fields(self.release):
            watch(self.release, self.read, partial(wait, are_ready, pause_s=POLL_S), timeout_s, verifies=True)

    def _advance_charts(self) -> bool:
        try:
            return self._charts.advance()
        except HelmError as error:
            reason = str(error)
        raise self._error("helm install", reason, is_rejected=_has_sign(reason, SIGNS_OF_REJECTION))

    def stop_helm(self) -> None:
        self._charts.stop()

    def start_clients(self) -> None:
        """Apply the client Pods and Jobs that were held back. Helm has already started those of a chart."""
        self._apply(self._held_back)

    def diagnose(self) -> list[Finding]:
        """The findings, with only what the run folder may hold."""
        return [allowed_finding(finding) for finding in diagnose(self.read())]

    def read(self) -> Objects:
        return read_objects(self.release, THEIRS, nodes=self._pods, service=self._service)

    def save_logs(self, folder: Path, left_out: Sequence[str] = ()) -> None:
        """Write POD.log for each pod, with every container's log and that of its previous run."""
        folder.mkdir(exist_ok=True)
        for pod in get_pods(self.release, THEIRS):
            if name_of(pod) not in left_out:
                (folder / f"{name_of(pod)}.log").write_text("".join(self._logs_of(pod)), encoding="utf-8")

    def _logs_of(self, pod: Object) -> Iterator[str]:
        for status in statuses_of(pod):
            name, has_previous = status["name"], status["restartCount"] > 0
            runs = read_runs(self.release, name_of(pod), name, "--timestamps", has_previous=has_previous)
            for run in runs:
                title = name if run is runs[-1] else f"{name}, previous run"
                yield f"==> container {title} <==\n{run.text or run.error}\n"

    def _remove_releases(self) -> None:
        """Remove the Helm releases that the lab has installed, but keep their data.

        `helm uninstall` would also delete the objects that hold data.
        """
        for namespace, name in helm.releases(self.release, BY_THE_LAB):
            release = Release(self.release.context, namespace)
            objects = installed_by_helm(release, name)
            _delete(release, _targets(found for found in objects if found["kind"] not in KEPT_KINDS))
            helm.forget(release, name)

    def _adopt_kept_objects(self) -> None:
        """Let each chart's release take over those of its objects that are kept between runs.

        Helm did not create the namespace, nor what an earlier run has applied with kubectl.
        """
        for chart in (manifest for manifest in self._manifests if manifest.release):
            for target in _targets(found for found in chart.objects if found["kind"] in KEPT_KINDS):
                adopt(self.release, chart.release, target)

    def _replace_record(self) -> None:
        """Delete the objects that the previous run recorded, and record those that the next run must delete.

        Pods must be recreated to run a rebuilt image, and the manifests may no longer have some of the objects.
        """
        system = Release(self.release.context, "kube-system")
        record = json.loads(
            system.kubectl("get", "configmap", RECORD, "--ignore-not-found", "-ojsonpath={.data}") or "{}"
        )
        if record:
            _delete(Release(self.release.context, record["namespace"]), record.get("objects", "").split())

        deleted = [found for found in (*self._rest, *self._held_back) if found["kind"] not in KEPT_KINDS]
        data = {"namespace": self.release.namespace, "objects": " ".join(_targets(deleted))}
        record = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": RECORD}, "data": data}
        system.kubectl("apply", "--filename=-", text=json.dumps(record))

    def _apply(self, objects: Sequence[Object]) -> None:
        try:
            if objects:
                self.release.kubectl("apply", "--filename=-", text="\n".join(map(json.dumps, objects)))
        except RaftLabError as error:
            if len(objects) == 1 or _has_sign(str(error), SIGNS_OF_OVERLOAD):
                names = ", ".join(f"{found['kind']} {name_of(found)}" for found in objects)
                raise self._error(names, str(error)) from None
            for found in objects:  # kubectl does not always say which object it is
                self._apply([found])

    def _error(self, source: str, reason: str, is_rejected: bool = True) -> RaftLabError:
        """Print why a manifest could not be applied, and return an error with advice.

        The reason may quote any field of an object, so only the terminal gets all of it.
        """
        self.release.kubectl("get", "--raw=/readyz")  # raises if the cluster is at fault
        click.echo(reason)
        said = f"{source}: {allowed_phrases(reason)}."

        if _has_sign(reason, SIGNS_OF_UNKNOWN_FIELD):  # first, because the field's name may contain any other sign
            return RejectedManifestError(f"{said}\nKubernetes has no such field. Check its spelling and indentation.")
        if "duplicate entries for key" in reason:  # no failure, because kubectl and Helm 3 only warn
            return RaftLabError(f"{said}\nHelm 4 cannot install a list with duplicates. Remove one. {SEE_TERMINAL}")
        if "name that is still in use" in reason:
            return RaftLabError(
                f"{source}: a Helm release of this name exists.\nThe lab did not install it, and does not remove it. "
                "Uninstall it, or set another `namespace` in the server file."
            )
        if _has_sign(reason, SIGNS_OF_KEPT_OBJECT):
            return RaftLabError(f"{said}\nAn earlier run may have left this object. Run `make lab SERVER=…` again.")
        if _has_sign(reason, SIGNS_OF_HOOK) and not is_rejected:
            return RaftLabError(f"{said}\nA hook of the chart did not succeed. Read the log of its pod.")
        if _has_sign(reason, SIGNS_OF_CUSTOM_KIND) and self._has_custom_kinds:
            return RaftLabError(
                f"{said}\nThe lab's cluster has no operators, so it does not know every kind in the manifests. Leave "
                "the object out of `manifests`, or disable it in the chart's values."
            )
        if _has_sign(reason, SIGNS_OF_OVERLOAD) or not is_rejected:
            return RaftLabError(f"{said}\nThe manifests were not applied. {SEE_TERMINAL}")
        return RejectedManifestError(f"{said}\nKubernetes rejects a manifest. {SEE_TERMINAL}")


class RejectedManifestError(RaftLabError):
    """kubectl or Helm cannot read or apply an object."""


@contextmanager
def only_allowed_fields(release: Release) -> Iterator[None]:
    """Re-raise a DeploymentError from the body with only the details that a run folder may hold.

    A diagnosis becomes a row of the report, and Kubernetes' messages may quote a command with a password.
    """
    try:
        yield
    except DeploymentError as error:
        raise DeploymentError(release, [*map(allowed_finding, error.findings)]) from None


def _targets(objects: Iterable[Object]) -> list[str]:
    named = [(found["kind"], str(field_of(found, "metadata", "name") or "")) for found in objects]
    return [f"{kind}/{name}" for kind, name in named if NAME.fullmatch(name)]


def _delete(release: Release, targets: Sequence[str]) -> None:
    if targets:
        release.kubectl("delete", "--now", "--ignore-not-found", "--cascade=foreground", *targets)


def _has_sign(reason: str, signs: Sequence[str]) -> bool:
    return any(sign in reason for sign in signs)


def _helm_hooks(found: Object) -> str:
    return mapping_at(found, "metadata", "annotations").get("helm.sh/hook", "")


def _is_installed(found: Object) -> bool:
    """Whether `helm install` would create the object.

    A file that `helm template` has written also has the hooks for tests, upgrades and deletions.
    """
    return not _helm_hooks(found) or "install" in _helm_hooks(found)


def _is_client(found: Object) -> bool:
    """Whether the object is one of the user's client Pods or Jobs. A hook belongs to the installation."""
    return found["kind"] in CLIENT_KINDS and not _helm_hooks(found)


def _decode(text: str) -> Iterator[Object]:
    """Yield the objects in kubectl's output, which is one JSON document after another. Lists are flattened."""
    decoder = json.JSONDecoder()
    while text := text.lstrip():
        found, end = decoder.raw_decode(text)
        yield from found["items"] if found["kind"] == "List" else [found]
        text = text[end:]
