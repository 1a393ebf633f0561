"""Read the objects of a deployment with kubectl."""

import contextlib
import json
import re
from functools import cache, partial
from urllib.parse import urlsplit

from raft_zmq.errors import RaftLabError
from raftlab.clusters.kubernetes.diagnosis.objects import Objects
from raftlab.clusters.kubernetes.objects import Object, name_of
from raftlab.clusters.kubernetes.pod_logs import read_log
from raftlab.clusters.kubernetes.release import Release

KINDS = "statefulsets,jobs,services,endpointslices,persistentvolumeclaims"
LOG_LINES = 60  # enough for a stack trace
CONNECT_S = 3
EQUALITY = re.compile(r"(?:^|,)([\w./-]+)==?([\w.-]+)")  # in a label selector
LISTENER = re.compile(r"^ *\d+: \w+:(\w+) \S+ 0A ", re.MULTILINE)  # in /proc/net/tcp, with its port in hexadecimal


def read_objects(
    release: Release, selection: str, data_dir: str = "", *, nodes: str = "", service: str = ""
) -> Objects:
    """Read the objects that the kubectl option `selection` selects, for a diagnosis.

    What the user may not read leads to no finding.

    `nodes` is the label selector of the nodes, and `service` is the name of the clients' Service.
    """
    others = [*_list(release, KINDS, selection), *_list(release, "replicasets", selection)]
    return Objects(
        namespace=release.namespace,
        pods=json.loads(release.kubectl("get", "pods", selection, "--output=json"))["items"],
        others=others,
        warnings=cache(partial(_list, release, "events", "--field-selector=type=Warning")),
        log=cache(partial(_log, release)),
        service=cache(partial(_service, release, others)),
        refuses=partial(_refuses, release),
        lacks=cache(partial(_lacks, release)),
        data_dir=data_dir,
        node_labels=dict(EQUALITY.findall(nodes.replace(" ", ""))),
        client_service=service,
        may_get_machines=not release.is_on_kind,
    )


def _list(release: Release, kinds: str, selection: str) -> list[Object]:
    listed = release.kubectl("get", kinds, selection, "--output=json", accept=1)
    return list(json.loads(listed)["items"]) if listed.strip() else []


def _log(release: Release, pod: str, container: str) -> str:
    """Return the last lines of a container's log, or those of its previous run if the log is empty.

    A container that has just restarted has printed nothing yet, but its previous run says why it exited.
    """
    read = partial(read_log, release, pod, container, f"--tail={LOG_LINES}")
    return read().text or read("--previous").text


def _service(release: Release, selected: list[Object], name: str) -> Object | None:
    """Return the Service with this name; {} if it does not exist, and None if it cannot be read.

    It need not be among the `selected` objects, because a StatefulSet may name a Service that has other labels.
    """
    for found in selected:
        if found.get("kind") == "Service" and name_of(found) == name:
            return found

    with contextlib.suppress(RaftLabError):
        return dict(json.loads(release.kubectl("get", "service", name, "--ignore-not-found", "--output=json") or "{}"))
    return None


def _lacks(release: Release, kind: str, name: str) -> bool:
    with contextlib.suppress(RaftLabError):
        return not release.kubectl("get", kind, name, "--ignore-not-found", "--output=name")
    return False


def _server_path(release: Release) -> str:
    """The path in the URL of the kubeconfig's server. It selects the cluster behind a gateway, but `--raw` drops it."""
    server = release.kubectl("config", "view", "--minify", "--output=jsonpath={.clusters[0].cluster.server}")
    return urlsplit(server).path.rstrip("/")


def _refuses(release: Release, pod: str, port: int) -> bool:
    """Whether the pod certainly refuses connections on this port.

    The API server connects to the pod's address, as a Service does. Port forwarding would use its loopback.
    """
    path = f"/api/v1/namespaces/{release.namespace}/pods/{pod}:{port}/proxy/"
    try:
        release.kubectl("get", f"--raw={_server_path(release)}{path}", f"--request-timeout={CONNECT_S}s")
    except RaftLabError as error:
        if f":{port}: connect: connection refused" in str(error):
            return True
        if not any(sign in str(error) for sign in ("EOF", "malformed", "reset by peer")):
            return _lacks_listener(release, pod, port)  # a NetworkPolicy drops the attempt
    return False


def _lacks_listener(release: Release, pod: str, port: int) -> bool:
    """Whether the pod's kernel lists listening sockets, but none on this port. False if the image has no `cat`."""
    try:
        sockets = release.kubectl("exec", pod, "--", "cat", "/proc/net/tcp", "/proc/net/tcp6")
    except RaftLabError:
        return False

    ports = {int(number, 16) for number in LISTENER.findall(sockets)}
    return bool(ports) and port not in ports
