"""The visitor's choices: the built-in experiments and the injectable bugs."""

import msgspec

from raftlab.browser.playground.demonstrations import demonstration
from raftlab.browser.playground.plan import PlaygroundPlan
from raftlab.experiments.plan import catalog
from raftlab.experiments.plan.experiment_format import Experiment
from raftlab.simulation.core.known_bugs import BUGS

FIRST = 5  # number of experiments recommended to beginners

# All experiments, in display order.
TITLES = {
    "leader-isolated": "The leader is isolated",
    "leader-killed": "The leader fails",
    "minority-partition": "The network splits in two",
    "leaders-killed-in-a-row": "Leaders fail one after another",
    "figure-8": "Figure 8: an old entry on a majority",
    "first-leader": "All servers start at once",
    "split-votes": "Split votes",
    "stale-leader-read": "A read from a stale leader",
    "leader-paused": "The leader is paused",
    "leader-cannot-speak": "The leader cannot send",
    "leader-cannot-hear": "The leader cannot receive",
    "leadership-transfer": "Leadership transfer",
    "follower-down": "A follower fails",
    "follower-isolated": "A follower is isolated",
    "majority-down": "A majority fails",
    "no-majority": "No side has a quorum",
    "bridge-partition": "One server connects two halves",
    "ring-partition": "Each server reaches two others",
    "power-failure": "All servers lose power",
    "lost-disk": "A follower loses its disk",
    "leader-lost-disk": "The leader loses its disk",
    "slow-disk": "A slow disk",
    "full-disk": "A full disk",
    "failing-disk": "A disk sync fails",
    "lost-messages": "The network drops messages",
    "duplicated-messages": "The network duplicates messages",
    "slow-network": "A slow network",
    "clock-jump": "A clock jumps",
    "grow-to-five": "From three servers to five",
    "member-added-during-partition": "A server joins during a partition",
    "leader-removed": "The leader leaves the cluster",
    "rolling-restart": "Rolling restart",
    "snapshot-under-load": "Snapshots while clients write",
    "three-writes": "Three writes",
    "concurrent-writes": "Concurrent writes",
}

BUG_TITLES = {
    "votes_twice": "A server votes twice",
    "heartbeat_leaves_the_leader_in_office": "An old leader does not step down",
    "commits_an_earlier_term_by_counting": "A leader counts replicas of old entries",
    "replies_before_the_sync": "A server replies before it syncs",
    "commits_beyond_what_was_verified": "A follower commits too much",
    "reads_before_the_first_commit_of_the_term": "A new leader reads too early",
}


class ExperimentChoice(msgspec.Struct, frozen=True):
    """An experiment and its title."""

    title: str
    experiment: Experiment


class InjectedBug(msgspec.Struct, frozen=True):
    """A bug from docs/develop/known-bugs.md, and a run that shows its impact."""

    name: str
    title: str
    description: str
    plan: PlaygroundPlan


class Choices(msgspec.Struct, frozen=True):
    """The lists of the page."""

    first: int  # number of experiments in the first group
    experiments: tuple[ExperimentChoice, ...]
    bugs: tuple[InjectedBug, ...]


def choices() -> Choices:
    experiments = tuple(ExperimentChoice(title, catalog.read(catalog.find(name))) for name, title in TITLES.items())
    described = {bug.name: bug.description for bug in BUGS}
    bugs = tuple(InjectedBug(name, title, described[name], demonstration(name)) for name, title in BUG_TITLES.items())
    return Choices(FIRST, experiments, bugs)
