"""The lab's kind cluster, which is the only one that gets a user's manifests and the images that they name."""

import hashlib
import os
import re
import shlex
from pathlib import Path
from typing import NamedTuple

from raft_zmq.errors import SettingsError
from raftlab.foreign._manifests import namespace_of, read_manifests
from raftlab.foreign.contract import RunningServer, _Image
from raftlab.foreign.image import NAME, _go_target, _run, find_registry
from raftlab.remote.release import Release, lab_context

DOCKER_HUB = "docker.io"
HOSTS = "/etc/containerd/certs.d"
# Without `server`, containerd asks the real registry for the images that the mirror lacks.
MIRROR = '[host."http://{}-registry:5000"]\n  capabilities = ["pull", "resolve"]\n'
ADD_MIRROR = 'mkdir -p "$1" && { [ -e "$1/hosts.toml" ] || printf %s "$2" > "$1/hosts.toml"; }'
PATH = re.compile(r"[a-z0-9][a-z0-9._/-]*")
TAG = re.compile(r"\w[\w.-]*", re.ASCII)
REGISTRY = re.compile(r"[a-zA-Z0-9][a-zA-Z0-9.-]*(:\d+)?")


class Reference(NamedTuple):
    """An image's full name, as containerd stores it."""

    registry: str
    path: str
    tag: str

    def __str__(self) -> str:
        return f"{self.registry}/{self.path}:{self.tag}"


def parse_reference(name: str) -> Reference:
    """Complete a name as Docker does. Raises SettingsError."""
    first, slash, rest = name.partition("/")
    has_registry = slash and (first == "localhost" or "." in first or ":" in first)
    registry, remainder = (first, rest) if has_registry else (DOCKER_HUB, name)

    path, colon, tag = remainder.partition(":")
    if not (REGISTRY.fullmatch(registry) and PATH.fullmatch(path) and (TAG.fullmatch(tag) or not colon)):
        raise SettingsError(
            f"images: expected a lowercase name with an optional tag, such as localhost:5001/server:latest, found "
            f"{name!r}. A digest cannot name an image that is yet to be built."
        )

    is_official = registry == DOCKER_HUB and "/" not in path
    return Reference(registry, f"library/{path}" if is_official else path, tag or "latest")


def own_release(file: Path, server: RunningServer, context: str) -> Release:
    """The manifests' namespace in this checkout's kind cluster. Raises SettingsError for any other cluster."""
    if not context or context != lab_context():
        found = f"{context} is another cluster" if context else "this directory has none"
        raise SettingsError(
            f"The lab applies manifests only in its own kind cluster, which needs Docker, and {found}. Run: "
            f"make lab SERVER={shlex.quote(str(file))}"
        )
    return Release(context, namespace_of(read_manifests(file.parent / name for name in server.manifests)))


def provide_image(name: str, image: _Image, home: Path, context: str) -> bool:
    """Build an image, and let the cluster's machines pull it under this name. Returns whether it has changed."""
    reference, registry = parse_reference(name), find_registry(context, "").address
    kept = f"{registry}/{NAME}-{hashlib.sha256(os.fsencode(name)).hexdigest()[:12]}"  # for `make destroy` to remove
    previous = _id_of(kept)

    if image.build:
        _run(["sh", "-c", image.build], home, _go_target(""))
    _run(["docker", "build", "--quiet", f"--tag={kept}", str((home / image.directory).resolve())])

    # The user's own script may have left an image with the name localhost:5001/…, which must stay as it is.
    pushed = str(reference._replace(registry=registry.replace("localhost", "127.0.0.1")))
    _run(["docker", "tag", kept, pushed])
    _run(["docker", "push", "--quiet", pushed])
    _run(["docker", "image", "rm", pushed])

    _pull(reference, context.removeprefix("kind-"))
    return _id_of(kept) != previous


def _id_of(name: str) -> str:
    return _run(["docker", "image", "ls", "--quiet", name])


def _pull(reference: Reference, cluster: str) -> None:
    """The kubelet would keep an older image with this name, unless the pull policy is Always."""
    mirror = ["sh", "-c", ADD_MIRROR, "sh", f"{HOSTS}/{reference.registry}", MIRROR.format(cluster)]
    pull = ["ctr", "--namespace=k8s.io", "images", "pull", f"--hosts-dir={HOSTS}", str(reference)]
    for machine in _run(["kind", "get", "nodes", f"--name={cluster}"]).split():
        _run(["docker", "exec", machine, *mirror])
        _run(["docker", "exec", machine, *pull])
