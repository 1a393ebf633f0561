"""The platform registry: which nodes can run where. To add an environment, add an entry to PLACES."""

import inspect
from collections.abc import Collection
from typing import NamedTuple

import click

from raftlab.experiments.our_nodes.kubernetes import Kubernetes
from raftlab.experiments.our_nodes.local import Local
from raftlab.experiments.our_nodes.simulator import Simulator
from raftlab.experiments.platform import Platform
from raftlab.servers.platforms.server_platform import ForeignPods, ForeignServer, RunningPods


class Place(NamedTuple):
    """The platform for each type of node; None if that type cannot run in this environment."""

    own: type[Platform] | None  # this project's nodes
    server: type[Platform] | None  # a server under test that the lab starts
    running: type[Platform] | None  # a server that is already running


PLACES = {  # --on defaults to the first suitable entry
    "simulator": Place(own=Simulator, server=None, running=None),
    "local": Place(own=Local, server=ForeignServer, running=None),
    "kubernetes": Place(own=Kubernetes, server=ForeignPods, running=RunningPods),
}
PLATFORMS = {name: place.own for name, place in PLACES.items() if place.own}
WITH_SERVER = {name: place.server for name, place in PLACES.items() if place.server}
RUNNING = {name: place.running for name, place in PLACES.items() if place.running}


def choose(place: str | None, given: Collection[str], is_running: bool = False) -> tuple[str, type[Platform]]:
    """The platform for this environment, or the first that supports the given options. Raises click.UsageError."""
    if is_running:
        platforms = RUNNING
        what = "An already running server"
    elif "server" in given:
        platforms = WITH_SERVER
        what = "--server"
    else:
        platforms = PLATFORMS
        what = "This command"

    place = place or next(iter(platforms))
    if place not in platforms:
        raise click.UsageError(f"{what} needs --on {' or '.join(platforms)}.")

    for name in given:
        if name in options_of(platforms[place]):
            continue
        if able := [other for other, platform in platforms.items() if name in options_of(platform)]:
            raise click.UsageError(f"--{name} needs --on {' or '.join(able)}.")
        if platforms is PLATFORMS:
            raise click.UsageError(f"--{name} needs --server.")
        raise click.UsageError(f"--{name} does not work with --server. Remove one of them.")
    return place, platforms[place]


def options_of(platform: type[Platform]) -> Collection[str]:
    """The `raftlab experiment run` options that a platform supports, which are its constructor's arguments."""
    return inspect.signature(platform).parameters
