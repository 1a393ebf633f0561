"""Select the experiments that a platform can run, and put them in order."""

from pathlib import Path
from typing import NamedTuple

from msgspec.structs import replace

from raft_zmq.errors import SettingsError
from raftlab.base.described_file import item_line
from raftlab.cli.platforms import PLATFORMS
from raftlab.experiments.plan import catalog
from raftlab.experiments.plan.experiment_format import Experiment, Step, length_s
from raftlab.experiments.plan.targets import count_restarted, why_too_few
from raftlab.experiments.platform import Platform
from raftlab.servers.platforms.described_server import IN_MEMORY, NOT_FROM_OUTSIDE

# `all` starts with the experiments that find the most bugs, because a slow server may run out of time.
FIRST = (
    "leader-isolated",
    "leader-killed",
    "power-failure",
    "overlapping-faults",
    "leader-restarted",
    "failing-disk",
    "stale-leader-read",
    "leader-cannot-speak",
    "lost-messages",
    "snapshot-catch-up",
    "follower-isolated",
    "leader-paused",
    "minority-partition",
)


class Selection(NamedTuple):
    """The experiments to run, and why the others cannot. Both are keyed by command-line argument."""

    chosen: dict[str, Experiment]
    impossible: dict[str, str]
    left_out: list[str]  # the actions that were removed from experiments with random steps, and why


class _UnsupportedError(Exception):
    """The platform cannot run an experiment. `where` is its file, or the line of a step."""

    def __init__(self, where: Path | str, why: str) -> None:
        self.where = where
        self.why = why


def select(name: str, place: str, platform: Platform, *, repeats: bool = False) -> Selection:
    """Select one experiment, or `all`. Raises SettingsError if a single one was requested and is unsupported.

    `repeats` means that the steps will be drawn many times, to fill a duration.
    """
    selection = Selection({}, {}, [])
    arguments = catalog.names() if name == "all" else [name]

    for argument in arguments:
        try:
            experiment, left_out = _adapt(catalog.find(argument), place, platform, repeats)
        except _UnsupportedError as error:
            if name != "all":
                raise SettingsError(_explain(error, place, platform)) from None
            selection.impossible[argument] = error.why
        else:
            selection.chosen[argument] = experiment
            selection.left_out.extend(left_out)

    return selection._replace(chosen=_in_order(selection.chosen, platform))


def _explain(error: _UnsupportedError, place: str, platform: Platform) -> str:
    message = f"{error.where}: {error.why}"
    if error.why.endswith(NOT_FROM_OUTSIDE):
        available = select("all", place, platform).chosen
        message += f" Available with --server: {', '.join(available)}."
    return message


def _adapt(path: Path, place: str, platform: Platform, repeats: bool) -> tuple[Experiment, list[str]]:
    """Fit an experiment to the platform. Also returns which of its random steps were left out, and why."""
    experiment = catalog.read(path)
    if experiment.duration and platform.why_no_overlap:
        raise _UnsupportedError(path, platform.why_no_overlap)

    nodes = platform.nodes or experiment.nodes
    nodes_max = nodes + experiment.added_nodes
    supported = tuple(step for step in experiment.steps if not _why_unsupported(step, nodes_max, place, platform))
    left_out = {}
    for number, step in enumerate(experiment.steps):
        if why := _why_unsupported(step, nodes_max, place, platform):
            if not experiment.duration or not supported:
                raise _UnsupportedError(f"{path}:{item_line(path, 'steps', number)}", why)
            left_out[step.action] = f"{step.action} in {experiment.name}: {why}"

    # Nothing shows from outside that a node has caught up, so each restart may erase one more copy for good.
    restarted = count_restarted(supported, nodes)
    if platform.in_memory and restarted > (0 if repeats else nodes // 2):
        raise _UnsupportedError(path, IN_MEMORY)

    for situation in experiment.situations:
        if why := platform.cannot_reach(situation):
            raise _UnsupportedError(path, why)

    try:
        experiment = replace(experiment, steps=supported, nodes=nodes)
    except ValueError as error:  # a step targets a node that does not exist
        raise _UnsupportedError(path, str(error)) from None
    return experiment, list(left_out.values())


def _why_unsupported(step: Step, nodes: int, place: str, platform: Platform) -> str:
    if step.action in platform.actions:
        return platform.forbids(step) or why_too_few(step, nodes)

    able = [other for other, kind in PLATFORMS.items() if step.action in kind.actions]
    reason = f"{place} does not support {step.action}. Platforms that do: {', '.join(able)}."
    return platform.lacks(step.action) or reason


def _in_order(experiments: dict[str, Experiment], platform: Platform) -> dict[str, Experiment]:
    def rank(argument: str) -> tuple[bool, int, int, float]:
        experiment = experiments[argument]
        # A node that the lab did not start may never rejoin after it loses its disk.
        runs_last = not platform.starts_nodes and any(step.kind.wipes for step in experiment.steps)
        priority = FIRST.index(argument) if argument in FIRST else len(FIRST)
        return runs_last, priority, experiment.nodes, length_s(experiment.steps)

    return {argument: experiments[argument] for argument in sorted(experiments, key=rank)}
