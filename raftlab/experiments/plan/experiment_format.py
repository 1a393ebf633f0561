"""The experiment file format. The field descriptions also appear in error messages and in the docs."""

from collections.abc import Sequence
from typing import Annotated, NamedTuple

import msgspec
from msgspec import UNSET, Meta, UnsetType

from raftlab.base import actions
from raftlab.base.actions import ACTIONS

SECONDS = {"ms": 0.001, "s": 1.0, "m": 60.0, "h": 3600.0}
SHAPES = ("ring", "bridge")  # partition topologies
GROUPS = ("leader", "follower", "other_follower", "minority", "majority", "all")
RANDOM_GROUPS = ("random_node", "random_minority", "random_majority")  # chosen without regard to the leader
# The situations in situations.py, and the subset that a step can wait for.
HOLDS = ("failover", "old_leader_read", "write_during_fault", "backlog")
SITUATION_NAMES = (
    *HOLDS,
    *("write_after_fault", "write_without_quorum", "rollback", "snapshot_catch_up"),
    *("concurrent_writes", "read_after_write", "read_elsewhere"),
)

RANDOM_FAULTS = "random-faults"  # the name of an experiment with random steps

Duration = Annotated[str, Meta(pattern=r"^\d+(\.\d+)?(ms|s)$", description="a duration such as 500ms or 5s")]
Count = Annotated[int, Meta(ge=0, description="a non-negative integer")]
Share = Annotated[float, Meta(gt=0, le=1, description="a fraction greater than 0 and at most 1")]
Flag = Annotated[bool, Meta(description="true or false")]
ActionName = Annotated[actions.ActionName, Meta(description=f"one of {', '.join(ACTIONS)}")]
Target = Annotated[
    str,
    Meta(
        pattern=rf"^({'|'.join((*GROUPS, *RANDOM_GROUPS, *SHAPES))}|n[1-9]\d*)$",
        description=f"one of {', '.join((*GROUPS, *RANDOM_GROUPS, *SHAPES))}, or a node such as n1",
    ),
]
Hold = Annotated[str, Meta(pattern=f"^({'|'.join(HOLDS)})$", description=f"one of {', '.join(HOLDS)}")]
SituationName = Annotated[str, Meta(pattern=f"^({'|'.join(SITUATION_NAMES)})$")]
Reach = Annotated[tuple[SituationName, ...], Meta(description=f"a list of {', '.join(SITUATION_NAMES)}")]
Direction = Annotated[
    str,
    Meta(pattern="^(both|from|to)$", description="both, from (outgoing messages) or to (incoming messages)"),
]


def seconds(duration: str) -> float:
    """The number of seconds in "500ms" or "5s"."""
    number = duration.rstrip("hms")
    return float(number) * SECONDS[duration[len(number) :]]


class _Fields(msgspec.Struct, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """Base class for the mappings in an experiment file."""


class ClientLoad(_Fields, frozen=True, kw_only=True):
    """Clients that read and write random keys throughout the experiment."""

    clients: Annotated[int, Meta(ge=1, le=100, description="a number from 1 to 100")] = 4
    keys: Annotated[int, Meta(ge=1, le=1000, description="a number from 1 to 1000")] = 5


class Step(_Fields, frozen=True, kw_only=True):
    """One action. A step starts when all earlier steps have finished, or `at` a given time after the first step.

    With `until`, it is held past its duration until that situation occurs, and later steps are delayed accordingly.
    """

    action: ActionName
    target: Target = "leader"
    at: Duration | UnsetType = UNSET
    duration: Duration = "2s"
    direction: Direction = "both"
    share: Share = 1.0
    latency: Duration = "100ms"
    offset: Duration = "10s"
    until: Hold | UnsetType = UNSET

    @property
    def kind(self) -> actions.Action:
        return ACTIONS[self.action]

    @property
    def is_repeatable(self) -> bool:
        """Whether the cluster returns to its former state. Membership changes and disk losses are permanent."""
        return not self.kind.wipes and not self.kind.added_members

    def __post_init__(self) -> None:
        allowed = ("action", "at", "duration", "until", *self.kind.options)
        for field in msgspec.structs.fields(Step):
            if field.name not in allowed and getattr(self, field.name) != field.default:
                raise ValueError(f"{field.name}: {self.action} does not take this option. Remove it.")
        if self.target in SHAPES and not self.kind.cuts_links:
            raise ValueError(f"target: {self.target} is a partition topology, not a valid target for {self.action}.")
        if self.target in SHAPES and self.direction != "both":
            raise ValueError(f"direction: a {self.target} has no direction. Remove it.")


class Expectations(_Fields, frozen=True, kw_only=True):
    """What the evidence must show; Raft's own rules are always checked."""

    new_leader_within: Duration | UnsetType = UNSET
    same_leader: Flag | UnsetType = UNSET
    write_gap_below: Duration | UnsetType = UNSET
    write_gap_above: Duration | UnsetType = UNSET
    acknowledged_writes: Count | UnsetType = UNSET
    voters: Count | UnsetType = UNSET
    lost_writes: Count | UnsetType = UNSET
    linearizable: Flag | UnsetType = UNSET


class Experiment(_Fields, frozen=True, kw_only=True):
    """The contents of an experiment file. With a `duration`, its steps are drawn at random (random_steps.py)."""

    name: Annotated[str, Meta(pattern="^[a-z0-9-]+$", description="lowercase letters, digits and hyphens")]
    lesson: Annotated[str, Meta(min_length=1, description="one sentence")]
    nodes: Annotated[int, Meta(ge=1, le=9, description="a number from 1 to 9")] = 3
    workload: ClientLoad = ClientLoad()
    duration: Duration | UnsetType = UNSET
    steps: Annotated[tuple[Step, ...], Meta(description="a list of steps")]
    reach: Reach | UnsetType = UNSET
    expect: Expectations

    @property
    def situations(self) -> list[str]:
        """The situations that a run must reach to pass: those in `reach`, and those that steps wait for."""
        declared = self.reach or ()
        awaited = [step.until for step in self.steps if step.until]
        return list(dict.fromkeys([*declared, *awaited]))

    @property
    def added_nodes(self) -> int:
        """How many nodes join during the run."""
        return sum(step.kind.added_members > 0 for step in self.steps)

    def __post_init__(self) -> None:
        names = {f"n{number}" for number in range(1, self.nodes + 1 + self.added_nodes)}
        for step in self.steps:
            if step.target.startswith("n") and step.target not in names:
                raise ValueError(f"steps: target {step.target} is not one of the {len(names)} nodes.")
            if self.duration and not step.is_repeatable:
                raise ValueError(f"duration: {step.action} cannot be repeated. Remove the step or the duration.")

        has_several_streams = len({step.kind.stream for step in self.steps}) > 1
        if self.duration and has_several_streams and self.expect.new_leader_within:
            raise ValueError("expect: overlapping random steps do not target the leader. Remove new_leader_within.")


class Moment(NamedTuple):
    """When a step starts or ends, in seconds since the first step."""

    at_s: float
    begins: bool
    number: int  # zero-based step index


def schedule(steps: Sequence[Step]) -> list[Moment]:
    """The start and end of every step, in order. On a tie, a step ends before the next one starts."""
    moments: list[Moment] = []
    end_s = 0.0
    for number, step in enumerate(steps):
        begin_s = end_s if step.at is UNSET else seconds(step.at)
        moments += [Moment(begin_s, True, number), Moment(begin_s + seconds(step.duration), False, number)]
        end_s = max(end_s, moments[-1].at_s)

    def order(moment: Moment) -> tuple[float, bool, int, bool]:
        is_short = not seconds(steps[moment.number].duration)  # it begins and ends at the same time
        return moment.at_s, moment.begins or is_short, moment.number, not moment.begins

    return sorted(moments, key=order)


def length_s(steps: Sequence[Step]) -> float:
    """The time from the start of the first step to the end of the last."""
    return max((moment.at_s for moment in schedule(steps)), default=0.0)
