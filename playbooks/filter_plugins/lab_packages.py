"""Which of the lab's packages a step needs. An Ansible that was installed with pipx or apt lacks them."""

from collections.abc import Callable, Iterable
from importlib.util import find_spec
from typing import Any, NamedTuple

LAB = {"raftlab", "msgspec"}  # with `python -m ansible`, raftlab alone is found in the working directory
BUILD_TOOLS = {"pip"}


class Situation(NamedTuple):
    """What tasks/packages.yml has found. The defaults need the most."""

    is_local: bool = False
    replaces_cluster: bool = True
    has_images: bool = False
    has_own_raft: bool = True


def needed_packages(step: str, situation: Situation) -> set[str]:
    """A step needs the lab, unless it is excused here."""
    is_excused = {
        "preflight": situation.is_local,  # otherwise it checks the chart's values
        "cluster": not situation.replaces_cluster,  # otherwise it saves the data
        "build": situation.is_local or not situation.has_own_raft,
        "scale": True,
        "upgrade": not situation.has_own_raft,  # the images' tag covers its modules
    }.get(step, False)
    builds_images = step == "build" and not situation.is_local and not situation.has_images

    return (set() if is_excused else LAB) | (BUILD_TOOLS if builds_images else set())


def missing_packages(steps: Iterable[str], **found: bool) -> list[str]:
    """The packages that the steps need and this Python lacks. `found` has fields of Situation."""
    needed = {package for step in steps for package in needed_packages(step, Situation(**found))}
    return sorted(package for package in needed if find_spec(package) is None)


class FilterModule:
    """Ansible loads the filters from a class with this name."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"lab_missing_packages": missing_packages}
