"""What a step is asked to do, and what the run's earlier steps have decided."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[3]


class RefusalError(Exception):
    """The step must not begin. The message says why, and what to do instead."""


class MisdirectedError(RefusalError):
    """The run needs another cluster or another Ansible, so the lab's last result is still its newest."""


@dataclass
class Nodes:
    """What the run knows about the nodes of one target. A step that changes nodes starts a new record."""

    place: list[str] = field(default_factory=list)  # see target.place
    digest: str = ""  # of what the run has deployed there
    are_absent: bool = False  # the run has just created their cluster
    are_new: bool = False
    are_tested: bool = False
    must_stop: bool = False  # once their logs are collected
    logs_dir: str = ""


@dataclass
class Memory:
    """All that one step leaves for the later ones of the same run. It travels in the fact `lab_memory`."""

    later_steps: list[str] = field(default_factory=list)  # of site.yml, which will run
    omitted_steps: list[str] = field(default_factory=list)  # later ones of site.yml that have nothing to do
    has_checked_inputs: bool = False
    has_simulated: bool = False
    announced_target: str = ""
    previous_logs: str = ""  # to which artifacts/latest pointed before the run

    auto_platform: str = ""  # so that the run stays on kind even if Docker fails
    lab_platform: str = ""  # of the last step that acted on the lab
    lab_context: str = ""
    pushed_to: str = ""  # a registry
    pushed_tag: str = ""

    nodes: Nodes = field(default_factory=Nodes)


def recalled(stored: Mapping[str, Any]) -> Memory:
    """The reverse of `dataclasses.asdict`."""
    memory = Memory(**stored)
    memory.nodes = Nodes(**stored.get("nodes", {}))
    return memory


@dataclass(frozen=True)
class Request:
    """The inputs from Ansible."""

    step: str
    variables: Mapping[str, Any]  # the settings, other arguments such as `backup`, and the facts of earlier roles
    given: frozenset[str] = frozenset()  # the names that `-e` or the environment sets for this run
    named_contexts: Mapping[str, str] = field(default_factory=dict)  # settings that name a cluster for this run
    all_variables: Mapping[str, Any] = field(default_factory=dict)  # not evaluated; only for finding typos
    tags: Sequence[str] = ("all",)
    skipped_tags: Sequence[str] = ()
    is_check: bool = False
    is_diff: bool = False
    read_file: Callable[[Path], bytes] = Path.read_bytes  # Ansible's also decrypts a vault
