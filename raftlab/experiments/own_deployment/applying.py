"""Apply a user's manifests: first the nodes and what they need, and later the user's clients."""

import json
import re
from collections.abc import Iterator, Sequence
from functools import partial
from pathlib import Path

from raft_zmq.errors import RaftLabError
from raft_zmq.waiting import wait
from raftlab.foreign.manifests.inspection import mapping_at, may_be_custom
from raftlab.foreign.manifests.rendering import Manifest, objects_of
from raftlab.foreign.pods.node_pods import workload_of
from raftlab.remote.kubernetes.diagnosis.objects import Objects
from raftlab.remote.kubernetes.diagnosis.reading import read_objects
from raftlab.remote.kubernetes.diagnosis.watching import watch
from raftlab.remote.kubernetes.objects import Object, field_of, is_ready, name_of, statuses_of
from raftlab.remote.kubernetes.pod_logs import read_runs
from raftlab.remote.kubernetes.pod_states import POLL_S, START_S, get_pods
from raftlab.remote.kubernetes.release import Release

CLIENT_KINDS = ("Pod", "Job")
# A second run does not delete these objects, because they hold data.
KEPT_KINDS = ("Namespace", "PersistentVolume", "PersistentVolumeClaim", "StorageClass", "CustomResourceDefinition")
NAME = re.compile(r"[\w.:-]+")  # kubectl would refuse to delete some other names, in every later run
RECORD = "raftlab-applied"  # a ConfigMap with the objects that the next run deletes
SIGNS_OF_OVERLOAD = ("No response within", "timed out", "Timeout", "Unable to connect", "was refused", "InternalError")
SIGNS_OF_KEPT_OBJECT = ("immutable", "error when patching", "can not be less than", "updates to")
SIGNS_OF_CUSTOM_KIND = ("no matches for kind", "ensure CRDs are installed")
THEIRS = "--selector=app.kubernetes.io/managed-by!=raftlab"


class Applied:
    """The objects of the manifests, as kubectl reads them. `pods` and `service` are as in the server file."""

    def __init__(self, release: Release, manifests: Sequence[Manifest], pods: str = "", service: str = "") -> None:
        self.release = release
        self._pods, self._service = pods, service.partition(":")[0]
        self._has_custom_kinds = any(map(may_be_custom, objects_of(manifests)))
        objects = [found for manifest in manifests if manifest.objects for found in self._as_json(manifest)]
        for metadata in (found.setdefault("metadata", {}) for found in objects):
            if "generateName" in metadata:  # `apply` needs a name, and so does the next run's deletion
                metadata.setdefault("name", f"{metadata['generateName']}lab")

        self.clients = [found for found in objects if _is_client(found)]
        self._rest = [found for found in objects if not _is_client(found)]

    def _as_json(self, manifest: Manifest) -> list[Object]:
        """Parsers of YAML disagree about values such as 1e3, so kubectl reads what it will apply."""
        options = ("--dry-run=client", "--validate=false", "-ojson", "--filename=-")
        try:
            output = self._kubectl("create", *options, text=manifest.text)
        except RaftLabError as error:
            raise type(error)(str(error).replace("STDIN", manifest.source)) from None
        return [found for found in _decode(output) if _is_installed(found)]

    def start_nodes(self, selector: str, count: int, timeout_s: float = START_S) -> None:
        """Replace the objects of the previous run, and wait for the nodes. Raises RaftLabError."""
        self._replace_record()
        self._apply([{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": self.release.namespace}}])
        self._apply(self._rest)
        self.wait_for_nodes(selector, count, timeout_s)

    def wait_for_nodes(self, selector: str, count: int, timeout_s: float) -> None:
        def are_ready() -> bool:
            pods = get_pods(self.release, f"--selector={selector}")
            nodes = filter(workload_of, pods)  # a client may have their labels
            return sum(map(is_ready, nodes)) == count

        watch(self.release, self.read, partial(wait, are_ready, pause_s=POLL_S), timeout_s, verifies=True)

    def start_clients(self) -> None:
        self._apply(self.clients)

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

    def _replace_record(self) -> None:
        """Pods must be recreated to run a rebuilt image, and the manifests may no longer have some of the objects."""
        system = Release(self.release.context, "kube-system")
        record = json.loads(
            system.kubectl("get", "configmap", RECORD, "--ignore-not-found", "-ojsonpath={.data}") or "{}"
        )
        if record.get("objects"):
            how = ("--now", "--ignore-not-found", "--cascade=foreground")
            Release(self.release.context, record["namespace"]).kubectl("delete", *how, *record["objects"].split())

        deleted = [found for found in (*self._rest, *self.clients) if found["kind"] not in KEPT_KINDS]
        named = [(found["kind"], str(field_of(found, "metadata", "name") or "")) for found in deleted]
        names = [f"{kind}/{name}" for kind, name in named if NAME.fullmatch(name)]
        data = {"namespace": self.release.namespace, "objects": " ".join(names)}
        record = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": RECORD}, "data": data}
        system.kubectl("apply", "--filename=-", text=json.dumps(record))

    def _apply(self, objects: Sequence[Object]) -> None:
        try:
            if objects:
                self._kubectl("apply", "--filename=-", text="\n".join(map(json.dumps, objects)))
        except RejectedManifestError as error:
            if len(objects) == 1:
                name = field_of(objects[0], "metadata", "name")
                raise RejectedManifestError(f"{objects[0]['kind']} {name}: {error}") from None
            for found in objects:  # kubectl does not always say which object it is
                self._apply([found])

    def _kubectl(self, *arguments: str, text: str | None = None) -> str:
        try:
            return self.release.kubectl(*arguments, text=text)
        except RaftLabError as error:
            reason = str(error).replace('error when creating "STDIN": ', "")

        self.release.kubectl("get", "--raw=/readyz")  # raises if the cluster is at fault
        if any(sign in reason for sign in SIGNS_OF_OVERLOAD):
            raise RaftLabError(f"Kubernetes did not apply the manifests: {reason}")
        if any(sign in reason for sign in SIGNS_OF_CUSTOM_KIND) and self._has_custom_kinds:
            raise RaftLabError(
                f"The lab's cluster has no operators, so it does not know every kind in the manifests: {reason}\n"
                "Leave the object out of `manifests`, or disable it in the chart's values."
            )
        if any(sign in reason for sign in SIGNS_OF_KEPT_OBJECT):
            raise RaftLabError(f"{reason}\nAn earlier run may have left this object. Run `make lab SERVER=…` again.")
        raise RejectedManifestError(f"Kubernetes rejects a manifest: {reason}")


class RejectedManifestError(RaftLabError):
    """kubectl cannot read or apply an object."""


def _helm_hooks(found: Object) -> str:
    return mapping_at(found, "metadata", "annotations").get("helm.sh/hook", "")


def _is_installed(found: Object) -> bool:
    """`helm template` also prints the hooks for upgrades and deletions."""
    return not _helm_hooks(found) or "install" in _helm_hooks(found)


def _is_client(found: Object) -> bool:
    return found["kind"] in CLIENT_KINDS and "pre-install" not in _helm_hooks(found)


def _decode(text: str) -> Iterator[Object]:
    """kubectl prints one JSON document after another."""
    decoder = json.JSONDecoder()
    while text := text.lstrip():
        found, end = decoder.raw_decode(text)
        yield from found["items"] if found["kind"] == "List" else [found]
        text = text[end:]
