"""Tell the author of a Compose file where the command of a node is. The lab does not translate it."""

import re
from collections import Counter
from pathlib import Path

import yaml

from raftlab.clusters.kubernetes.objects import Object, field_of
from raftlab.servers.draft.files import join, relative, text_of

COMPOSE_FILE = re.compile(r"(docker-)?compose\b.*\.ya?ml", re.IGNORECASE)


def is_compose_file(file: Path) -> bool:
    return bool(COMPOSE_FILE.fullmatch(file.name))


def command_advice(file: Path, root: Path) -> str:
    name, service = _node_service(file)
    of_service = f"of {name} in {relative(file, root)}"
    of_image = f"of {_image(service, file.parent, root)}"

    # Compose: `entrypoint` also discards the image's CMD, and `command` replaces it.
    parts = [f"`{field}` {of_service}" for field in ("entrypoint", "command") if service.get(field)]
    if not service.get("entrypoint"):
        parts = [f"the ENTRYPOINT {of_image}, if it has one", *(parts or ["its CMD"])]
    variables = [f"`{field}`" for field in ("environment", "env_file") if service.get(field)]

    return " ".join(
        [
            f"Copy the command of one node into `node`: {', followed by '.join(parts)}.",
            *([f"Put the variables from its {' and '.join(variables)} in front, as NAME=VALUE."] if variables else []),
            "The program runs outside its container, so build or install it on this machine, and correct its path.",
            "Replace the node's name, addresses and data directory with the placeholders in the file's comments.",
            "`peer` and `between` give the list of addresses its format.",
        ]
    )


def _node_service(file: Path) -> tuple[str, Object]:
    """The first of the services that share the most common build or image. Those that are built come first."""
    try:
        listed = field_of(yaml.safe_load(text_of(file)), "services")
    except yaml.YAMLError, ValueError:
        listed = None
    entries = listed.items() if isinstance(listed, dict) else ()
    services = {name: service for name, service in entries if isinstance(service, dict)}
    if not services:
        return "a service", {}

    sources = {name: str(service.get("build") or service.get("image")) for name, service in services.items()}
    counts = Counter(sources.values())
    name = max(services, key=lambda name: (counts[sources[name]], "build" in services[name]))
    return f"the service {name}", services[name]


def _image(service: Object, directory: Path, root: Path) -> str:
    if not (build := service.get("build")):
        return f"the image {service['image']}" if service.get("image") else "the service's image"

    context = build if isinstance(build, str) else field_of(build, "context") or "."
    return relative(join(directory, f"{context}/{field_of(build, 'dockerfile') or 'Dockerfile'}"), root)
