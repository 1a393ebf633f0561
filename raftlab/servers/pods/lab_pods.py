"""The lab's pods next to an already running server. Each is a Job that exits when its input closes.

The lab copies its own Python into them, so they can use any Linux image with a shell and tar, such as the server's
image, which the cluster already has. A local process deletes them when the lab exits, even on SIGKILL.

The fault injection pods are privileged. If the server's namespace forbids that, they get their own namespace.
"""

import json
import shutil
import subprocess
import sys
import tarfile
import tempfile
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import IO, Any, Self

from raft_zmq.errors import RaftLabError, SettingsError
from raftlab.clusters import programs
from raftlab.clusters.connection import RemoteProcess, open_calls
from raftlab.clusters.kubernetes.objects import Object
from raftlab.clusters.kubernetes.pod_states import wait_until_ready
from raftlab.clusters.kubernetes.release import Release
from raftlab.servers.clients import certificates, workload
from raftlab.servers.pods import portable_python
from raftlab.servers.pods.generated_objects import LAB, PYTHON, RESTRICTED_CONTAINER, RESTRICTED_POD

LABELS = {"app.kubernetes.io/name": "raftlab-guest", "app.kubernetes.io/managed-by": "raftlab"}
INSTANCE = "app.kubernetes.io/instance"  # label whose value is the server's namespace
SELECTOR = "--selector=" + ",".join(f"{name}={value}" for name, value in LABELS.items())
OWN_NAMESPACE = "{}-raftlab"
LEVEL = "violates PodSecurity"  # appears in rejections due to a namespace's Pod Security level
QUOTA = "must specify"  # appears in rejections of pods without resource limits
REQUESTS = {"requests": {"cpu": "100m"}}  # without a request, the pod starves on a busy machine
LIMITS = {"requests": {"cpu": "100m", "memory": "256Mi"}, "limits": {"cpu": "1", "memory": "1Gi"}}
CONTAINER = "raftlab"
READY = f"{LAB}/ready"
START = f'trap exit TERM; until [ -e {READY} ]; do sleep 0.2; done; exec "$@"'
COPY = f'tar -xzf - -C {LAB} && "$@" && touch {READY}'
LEFT_OUT = ("__pycache__", "unittest", "xml", "xmlrpc", "multiprocessing", "sqlite3", "curses", "lib2to3")
GUARD = 'cat > /dev/null; rm -r "$1"; shift; exec "$@" > /dev/null 2>&1'
DAY_S = 86400  # deadline for a Job that nothing is left to delete
TIDY_S = 30  # termination grace period
COPY_S = 300.0


class Guests:
    """The helper pods for one command. `like` is one of the server's pods; `modules` are extra modules to copy.

    `add_files` puts more files into the directory that becomes their working directory.
    """

    def __init__(
        self,
        release: Release,
        like: Object,
        image: str,
        modules: Sequence[str],
        add_files: Callable[[Path], None] | None = None,
    ) -> None:
        self._add_files = add_files
        self._release, self._like, self._modules = release, like, modules
        self._image = image or like["spec"]["containers"][0]["image"]
        self._labels = {**LABELS, INSTANCE: release.namespace}
        self._faults = release  # the namespace of the fault injection pods
        self._calls: list[RemoteProcess] = []
        self._is_restricted = release.security_level() == "restricted"
        self._resources: Object = REQUESTS
        if QUOTA in _rejection(release, _as_pod(self._plain(()))):
            self._resources = LIMITS
        self._folder = Path()

    def __enter__(self) -> Self:
        require_linux()
        self._release.kubectl(*self._delete)  # left over from an interrupted run
        self._folder = Path(tempfile.mkdtemp(prefix="raftlab-"))
        guard = ["sh", "-c", GUARD, "sh", str(self._folder), *self._release.command, *self._delete, "--wait=false"]
        self._guard: subprocess.Popen[bytes] = subprocess.Popen(guard, stdin=subprocess.PIPE, start_new_session=True)
        if self._faults is not self._release:
            self._release.kubectl("create", "--filename=-", text=json.dumps(self._own_namespace))
        self._pack()
        return self

    def __exit__(self, *_: object) -> None:
        for calls in reversed(self._calls):  # clear the faults before the clients delete their data
            calls.close()
        self._release.kubectl(*self._delete)
        self._guard.communicate()

    @property
    def _delete(self) -> list[str]:
        """The kubectl arguments that delete everything the lab created for this server."""
        kinds = "jobs" if self._faults is self._release else "jobs,namespaces"
        selector = f"{SELECTOR},{INSTANCE}={self._release.namespace}"
        return ["delete", kinds, selector, "--ignore-not-found", "--cascade=foreground"]

    @property
    def _archive(self) -> Path:
        return self._folder / "copy.tar.gz"

    def _pack(self) -> None:
        """Write an archive of this Python installation."""
        copy = self._folder / "copy"
        command = [sys.executable, "-P", "-m", portable_python.__name__, str(copy), *self._modules]
        if (done := programs.run(command)).returncode:
            raise SettingsError(done.stderr.strip())
        if strip := shutil.which("strip"):  # debug symbols can make up half of a library
            libraries = [str(path) for path in copy.rglob("*.so*") if not path.is_symlink()]
            subprocess.run([strip, "--strip-unneeded", *libraries], check=True)
        if self._add_files:
            self._add_files(copy)
        with tarfile.open(self._archive, "w:gz", compresslevel=1) as archive:
            for path in copy.iterdir():  # not ".": only root can modify a volume's top directory
                archive.add(path, path.name, filter=lambda file: None if Path(file.name).name in LEFT_OUT else file)
        shutil.rmtree(copy)

    def find_place_for_faults(self, machine: str) -> str:
        """Choose a namespace for the fault injection pods. Returns why none accepts them, or ""."""
        pod = _as_pod(self._privileged(machine))
        problem = _rejection(self._release, pod)
        if LEVEL not in problem or _rejection(self._release, self._own_namespace):
            return problem
        # A new namespace would differ only in its level, so use an existing one to check for other restrictions.
        elsewhere = _rejection(Release(self._release.context, "default"), pod)
        if elsewhere and LEVEL not in elsewhere:
            return problem
        self._faults = Release(self._release.context, self._own_namespace["metadata"]["name"])
        return ""

    @property
    def own_namespace(self) -> str:
        """The namespace that the lab creates for the fault injection pods; "" if it needs none."""
        return "" if self._faults is self._release else self._faults.namespace

    @property
    def _own_namespace(self) -> Object:
        labels = {**self._labels, "pod-security.kubernetes.io/enforce": "privileged"}
        name = OWN_NAMESPACE.format(self._release.namespace)
        return {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "labels": labels}}

    def start(
        self, name: str, module: Any, config: object, environment: Sequence[Object] = (), tls: str = ""
    ) -> RemoteProcess:
        """Run one of the lab's modules in a new unprivileged pod, and return the connection to it.

        `tls` is a Secret to mount into the pod.
        """
        described = self._plain(environment)
        if tls:
            volume = {"name": "tls", "secret": {"secretName": tls}}
            described["spec"]["volumes"].append(volume)
            mount = {"name": "tls", "mountPath": str(certificates.FOLDER), "readOnly": True}
            described["spec"]["containers"][0]["volumeMounts"].append(mount)
        return self._start(self._release, name, module, config, described)

    def start_on(self, machine: str, name: str, module: Any, config: object) -> RemoteProcess:
        """Run a module in a privileged pod, which injects faults into others on the same machine."""
        return self._start(self._faults, name, module, config, self._privileged(machine))

    def _start(self, place: Release, name: str, module: Any, config: object, described: Object) -> RemoteProcess:
        spec = {
            "backoffLimit": 0,
            "ttlSecondsAfterFinished": 0,
            "activeDeadlineSeconds": DAY_S,
            "template": described,
        }
        job = {
            "apiVersion": "batch/v1",
            "kind": "Job",
            "metadata": {"name": name, "labels": {**self._labels, "job-name": name}},
            "spec": spec,
        }
        described["spec"]["containers"][0]["command"] = ["sh", "-c", START, "sh", *PYTHON, "-m", module.__name__]
        place.kubectl("create", "--filename=-", text=json.dumps(job))
        wait_until_ready(place, f"--selector=job-name={name}")
        with self._archive.open("rb") as archive:
            self._copy(place, name, archive)
        calls = open_calls([*place.command, "attach", "--stdin", "--quiet", f"job/{name}"], config)
        self._calls.append(calls)
        return calls

    def _copy(self, place: Release, name: str, archive: IO[bytes]) -> None:
        first = (
            f"import {', '.join((workload.__name__, *self._modules))}"  # compiles the modules once for all processes
        )
        start = ["sh", "-c", COPY, "sh", *PYTHON, "-c", first]
        command = [*place.command, "exec", "--stdin", f"job/{name}", "--", *start]
        done = programs.run(command, stdin=archive, timeout=COPY_S)
        if done.returncode:
            said = " ".join(done.stderr.split())
            raise RaftLabError(
                f"The lab's bundled Python does not run in a pod with the image {self._image}: {said}. The image "
                "must contain a shell and tar, and the pod's machine must have the same CPU architecture as this "
                "one. To use another image, set it in the server file, such as image: busybox:stable"
            )

    def _plain(self, environment: Sequence[Object]) -> Object:
        pod, container = (RESTRICTED_POD, RESTRICTED_CONTAINER) if self._is_restricted else ({}, {})
        return self._pod({}, pod, {"securityContext": container, "env": [*environment]})

    def _privileged(self, machine: str) -> Object:
        container = {"securityContext": {"privileged": True, "runAsUser": 0}}
        # With nodeName, a full machine would reject the pod, and its Job would vanish with the reason.
        terms = [{"matchFields": [{"key": "metadata.name", "operator": "In", "values": [machine]}]}]
        affinity = {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": terms}}}
        return self._pod({"hostPID": True, "affinity": affinity}, {}, container)

    def _pod(self, settings: Object, context: Mapping[str, object], container: Object) -> Object:
        like = self._like["spec"]
        return {
            "metadata": {"labels": self._labels},
            "spec": {
                **{name: like[name] for name in ("imagePullSecrets", "tolerations") if name in like},
                **settings,
                "restartPolicy": "Never",
                "automountServiceAccountToken": False,
                "terminationGracePeriodSeconds": TIDY_S,
                "securityContext": dict(context),
                "containers": [
                    {
                        "name": CONTAINER,
                        "image": self._image,
                        "imagePullPolicy": "IfNotPresent",
                        "resources": self._resources,
                        "stdin": True,
                        "stdinOnce": True,  # its input closes when the lab exits
                        "volumeMounts": [{"name": CONTAINER, "mountPath": LAB}],
                        **container,
                    }
                ],
                # In memory, because a slow disk would delay the clients.
                "volumes": [{"name": CONTAINER, "emptyDir": {"medium": "Memory"}}],
            },
        }


def require_linux() -> None:
    if sys.platform != "linux":
        raise SettingsError("The lab copies its own Python into pods, so it must run on Linux.")


def _as_pod(template: Object) -> Object:
    return {"apiVersion": "v1", "kind": "Pod", **template, "metadata": {**template["metadata"], "name": CONTAINER}}


def _rejection(place: Release, described: Object) -> str:
    """Why Kubernetes would reject an object; "" if it would accept it. This is a dry run."""
    try:
        place.kubectl("apply", "--dry-run=server", "--filename=-", text=json.dumps(described))
    except RaftLabError as error:
        return str(error)
    return ""
