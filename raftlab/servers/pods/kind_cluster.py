"""The lab's kind cluster, which is the only one that gets a user's manifests and the images that they name."""

import hashlib
import os
import re
import shlex
from pathlib import Path
from typing import NamedTuple

from raft_zmq.errors import SettingsError
from raftlab.clusters.kubernetes.release import Release, lab_context
from raftlab.servers.manifests.inspection import namespace_of
from raftlab.servers.manifests.rendering import objects_of, render_all
from raftlab.servers.pods.image import BUILDER, NAME, PLATFORM, docker_build, find_registry, go_target, id_of, run_tool
from raftlab.servers.server_yaml.server_format import Image, RunningServer

DOCKER_HUB = "docker.io"
HOSTS = "/etc/containerd/certs.d"
# Without `server`, containerd asks the real registry for the images that the mirror lacks.
MIRROR = '[host."http://{}-registry:5000"]\n  capabilities = ["pull", "resolve"]\n'
ADD_MIRROR = 'mkdir -p "$1" && { [ -e "$1/hosts.toml" ] || printf %s "$2" > "$1/hosts.toml"; }'
PATH = re.compile(r"[a-z0-9][a-z0-9._/-]*")
TAG = re.compile(r"\w[\w.-]*", re.ASCII)
REGISTRY = re.compile(r"[a-zA-Z0-9][a-zA-Z0-9.-]*(:\d+)?")


class ImageReference(NamedTuple):
    """An image's full name, as containerd stores it."""

    registry: str
    path: str
    tag: str

    def __str__(self) -> str:
        return f"{self.registry}/{self.path}:{self.tag}"


def parse_reference(name: str) -> ImageReference:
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
    return ImageReference(registry, f"library/{path}" if is_official else path, tag or "latest")


def own_release(file: Path, server: RunningServer, context: str) -> Release:
    """The manifests' namespace in this checkout's kind cluster. Raises SettingsError for any other cluster."""
    if not context or context != lab_context():
        found = f"{context} is another cluster" if context else "this directory has none"
        raise SettingsError(
            f"The lab applies manifests only in its own kind cluster, which needs Docker, and {found}. Run: "
            f"make lab SERVER={shlex.quote(str(file))}"
        )
    return Release(context, namespace_of(objects_of(render_all(server, file.parent)), server.namespace))


def provide_image(name: str, image: Image, home: Path, context: str) -> bool:
    """Get an image, and put it on the cluster's machines under this name. Returns whether it has changed."""
    reference, registry = parse_reference(name), find_registry(context, "").address
    kept = f"{registry}/{NAME}-{hashlib.sha256(os.fsencode(name)).hexdigest()[:12]}"  # for `make destroy` to remove
    previous = id_of(kept)
    build_image(name, image, home, kept)

    # The user's own script may have left an image with the name localhost:5001/…, which must stay as it is.
    pushed = str(reference._replace(registry=registry.replace("localhost", "127.0.0.1")))
    run_tool(["docker", "tag", kept, pushed])
    run_tool(["docker", "push", "--quiet", pushed])
    run_tool(["docker", "image", "rm", pushed])

    _pull(reference, context.removeprefix("kind-"))
    return id_of(kept) != previous


def build_image(name: str, image: Image, home: Path, new_name: str) -> None:
    """Build an image as the server file says, or find it in Docker, and give it a new name. Raises RaftLabError."""
    if image.build:
        run_tool(["sh", "-c", image.build], home, go_target("") | BUILDER | {PLATFORM: ""})

    if image.directory:
        docker_build(new_name, _build_arguments(image, home.resolve()))
    else:
        run_tool(["docker", "tag", name, new_name])


def _build_arguments(image: Image, home: Path) -> list[str]:
    return [
        *([f"--file={home / image.dockerfile}"] if image.dockerfile else []),
        *([f"--target={image.target}"] if image.target else []),
        *(f"--build-arg={name}={value}" for name, value in image.args.items()),
        str(home / image.directory),
    ]


def _pull(reference: ImageReference, cluster: str) -> None:
    """Pull the image from the lab's registry onto each machine of the kind cluster.

    With the policy Never, the kubelet would not pull the image. With IfNotPresent, it would keep an older one.
    """
    mirror = ["sh", "-c", ADD_MIRROR, "sh", f"{HOSTS}/{reference.registry}", MIRROR.format(cluster)]
    # Unlike ctr, crictl uses the kubelet's snapshotter, which kind changes on ZFS and for rootless Docker.
    pull = ["crictl", "pull", str(reference)]
    for machine in run_tool(["kind", "get", "nodes", f"--name={cluster}"]).split():
        run_tool(["docker", "exec", machine, *mirror])
        run_tool(["docker", "exec", machine, *pull])
