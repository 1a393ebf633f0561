"""Changes of the cluster's members."""

from collections.abc import Iterator, Sequence
from itertools import pairwise

from raft_zmq.events import MembershipChanged
from raftlab.verdict.explaining.episodes.episode import Episode, Statement, claim, episode
from raftlab.verdict.facts import Run
from raftlab.verdict.inferences.configurations import configurations, members_of
from raftlab.verdict.parsers.node_events import Line
from raftlab.verdict.times import unix_s
from raftlab.verdict.words import clock, counted, in_order, listed

PROMOTION_S = 10.0  # a later promotion is an episode of its own, because a node may stay a learner for any time
DUTY = "A new node catches up before it votes, and a change needs a majority of both the old and the new voters (§6)."

Configuration = Line[MembershipChanged]


def member_changes(run: Run) -> Iterator[Episode]:
    """Yield an episode for each change of the cluster's members.

    A joint configuration is only a step to the next one, and the first one belongs to the first election.
    """
    settled = [line for line in configurations(run) if not line.event.outgoing]

    changes: list[list[Configuration]] = []
    for old, new in pairwise(settled):
        if not _differences(old.event, new.event):
            continue
        if changes and old.event.learners and unix_s(new) - unix_s(old) < PROMOTION_S:
            changes[-1].append(new)
        else:
            changes.append([old, new])

    for steps in changes:
        told = episode(_title(steps), DUTY, (_step(old, new) for old, new in pairwise(steps)))
        yield told._replace(is_requested=members_of(steps[0].event) != members_of(steps[-1].event))


def _title(steps: Sequence[Configuration]) -> str:
    before = len(steps[0].event.voters)
    after = len(steps[-1].event.voters)
    return "Change of members" if before == after else f"From {before} to {counted(after, 'voter')}"


def _step(old: Configuration, new: Configuration) -> Statement:
    differences = ", and ".join(_differences(old.event, new.event))
    return claim(f"At {clock(new.ts)}, {differences} (entry {new.event.index}).", new)


def _differences(old: MembershipChanged, new: MembershipChanged) -> list[str]:
    kinds = [
        (set(new.learners) - members_of(old), "joined as a learner", "joined as learners"),
        (set(new.learners) & set(old.voters), "became a learner", "became learners"),
        (set(new.voters) - set(old.voters), "became a voter", "became voters"),
        (members_of(old) - members_of(new), "was removed", "were removed"),
    ]
    return [f"{listed(in_order(nodes))} {one if len(nodes) == 1 else many}" for nodes, one, many in kinds if nodes]
