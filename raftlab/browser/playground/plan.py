"""The format of a shared run: a seed and the visitor's actions, which together determine the run."""

from importlib import import_module
from typing import Annotated, Any, Literal

import msgspec
from msgspec import Meta

from raftlab.experiments.plan.experiment_format import Experiment

SERVERS_MAX = 7

Name = Annotated[str, Meta(pattern=r"^n[1-9]$")]
ActionName = Literal[
    "cut",
    "heal",
    "kill",
    "start",
    "pause",
    "resume",
    "slow_disk",
    "lose_disk",
    "lose_messages",
    "time_out",
    "write",
    "read",
    "add",
]


class VisitorAction(msgspec.Struct, frozen=True, array_like=True):
    """An action on the cluster at a given time."""

    at_s: Annotated[float, Meta(ge=0)]
    name: ActionName
    servers: Annotated[tuple[Name, ...], Meta(max_length=SERVERS_MAX)] = ()


def find_bug(name: str) -> Any:
    """The injectable bug with this name. Raises ValueError.

    The import is deferred because it takes a third of Python's startup time in a browser, and most runs have no bug.
    """
    for bug in import_module("raftlab.simulation.core.known_bugs").BUGS:
        if bug.name == name:
            return bug
    raise ValueError(f"bug: there is no {name!r}")


class PlaygroundPlan(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """A run. `bug` is one of docs/develop/known-bugs.md. An experiment overrides `servers` and `clients`."""

    seed: Annotated[int, Meta(ge=0, le=2**31)] = 1
    servers: Annotated[int, Meta(ge=1, le=SERVERS_MAX)] = 5
    clients: Annotated[int, Meta(ge=0, le=4)] = 0
    bug: str = ""
    experiment: Experiment | None = None
    actions: tuple[VisitorAction, ...] = ()

    def __post_init__(self) -> None:
        if self.bug:
            find_bug(self.bug)
