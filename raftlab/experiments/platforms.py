"""All platforms: what runs, and where. A new place is a line in PLACES."""

import inspect
from collections.abc import Collection
from typing import NamedTuple

import click

from raftlab.experiments.foreign import ForeignPods, ForeignServer, RunningPods
from raftlab.experiments.kubernetes import Kubernetes
from raftlab.experiments.local import Local
from raftlab.experiments.platform import Platform
from raftlab.experiments.simulator import Simulator


class Place(NamedTuple):
    """The platform for each kind of nodes; None if they cannot run in this place."""

    own: type[Platform] | None  # the nodes of this project
    server: type[Platform] | None  # another server, which the lab starts
    running: type[Platform] | None  # a server that runs already


PLACES = {  # the first possible one is the default of --on
    "simulator": Place(Simulator, None, None),
    "local": Place(Local, ForeignServer, None),
    "kubernetes": Place(Kubernetes, ForeignPods, RunningPods),
}
PLATFORMS = {name: place.own for name, place in PLACES.items() if place.own}
WITH_SERVER = {name: place.server for name, place in PLACES.items() if place.server}
RUNNING = {name: place.running for name, place in PLACES.items() if place.running}


def choose(place: str | None, given: Collection[str], is_running: bool = False) -> tuple[str, type[Platform]]:
    """The platform in this place, or the first one that knows the given options. Raises click.UsageError."""
    platforms = RUNNING if is_running else WITH_SERVER if "server" in given else PLATFORMS
    place = place or next(iter(platforms))
    if place not in platforms:
        what = "An already running server" if is_running else "--server" if "server" in given else "This command"
        raise click.UsageError(f"{what} needs --on {' or '.join(platforms)}.")
    for name in given:
        if name in options_of(platforms[place]):
            continue
        if able := [other for other, platform in platforms.items() if name in options_of(platform)]:
            raise click.UsageError(f"--{name} needs --on {' or '.join(able)}.")
        raise click.UsageError(
            f"--{name} needs --server."
            if platforms is PLATFORMS
            else f"--{name} does not work with --server. Remove one of them."
        )
    return place, platforms[place]


def options_of(platform: type[Platform]) -> Collection[str]:
    """The options of `raftlab experiment run` that a platform knows: the arguments of its constructor."""
    return inspect.signature(platform).parameters
