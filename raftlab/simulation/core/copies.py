"""What a cluster must do when all its disks return from copies of different ages (rules 34 and 41).

Both simulators derive this from the copies alone. Some sets of copies promise nothing, such as those with a majority
that is outdated but has no witness of it.
"""

from collections.abc import Iterator, Sequence
from itertools import combinations
from random import Random

import msgspec

from raft_zmq.core.membership import Member, Membership
from raft_zmq.core.messages import Acknowledged
from raft_zmq.core.stored import Stored
from raft_zmq.errors import InvariantError
from raftlab.simulation.core.invariants import won_by_a_majority

BACKUPS = 4  # in each run, so that one of them usually promises something
GAPS_S = (0.05, 0.3, 0.8)  # typical time between two copies of a backup
ABSENCE_S = 2.0  # long enough for the other servers to elect a leader, if they wrongly can
LEADER_LIVES_S = (0.0, 0.02, 0.1, 1.0)  # the first leader fails before, while or after the others catch up


class DiskCopy(msgspec.Struct, frozen=True):
    """The part of a disk's copy that decides elections. Entries are (term, index), as logs are compared."""

    node_id: str
    incarnation: str
    last_entry: tuple[int, int]
    membership: Membership
    marks: tuple[Acknowledged, ...]

    @classmethod
    def of(cls, node_id: str, incarnation: str, stored: Stored) -> DiskCopy:
        last_entry = (stored.snapshot_term, stored.snapshot_index)
        if stored.entries:
            last_entry = max(last_entry, (stored.entries[-1].term, stored.entries[-1].index))
        _, membership = stored.memberships()[-1]
        return cls(node_id, incarnation, last_entry, membership, stored.hard_state.acknowledged)

    def lasting_marks(self) -> list[Acknowledged]:
        """The evidence about its own members. A server may drop the rest."""
        members = (*_voters(self.membership), *self.membership.learners)
        disks = {self.incarnation, *(member.incarnation for member in members)}
        return [mark for mark in self.marks if mark.incarnation in disks]


class Expected(msgspec.Struct, frozen=True):
    """Either the members of the `newest` copy elect a leader that has its whole log, or they elect nobody."""

    newest: DiskCopy
    elects: bool
    needs_stale_votes: bool = False

    def check_leader(self, node_id: str, last_entry: tuple[int, int]) -> None:
        if not self.elects:
            raise InvariantError(
                f"{node_id} became leader, although too many voters lack their disks or a witnessed entry"
            )
        if last_entry < self.newest.last_entry:
            raise InvariantError(
                f"{node_id} became leader with the last (term, index) {last_entry}, but the copy of "
                f"{self.newest.node_id} has {self.newest.last_entry}"
            )


def schedule(rng: Random, names: Sequence[str], within_s: float) -> Iterator[tuple[float, str]]:
    """When one backup copies each disk. It starts within `within_s`."""
    at_s, gap_s = rng.uniform(0, within_s), rng.choice(GAPS_S)
    for name in rng.sample(names, len(names)):
        yield at_s, name
        at_s += gap_s * rng.uniform(0.5, 1.5)


def expect(copies: Sequence[DiskCopy]) -> Expected | None:
    """What the copies promise, if anything. A server without a copy returns with an empty disk."""
    if not copies or any(_is_voter_without_log(copy, copies) for copy in copies):
        return None
    newest = max(copies, key=lambda copy: copy.last_entry)
    if not newest.membership.is_voter(newest.node_id, newest.incarnation):
        return None  # it may still win, to commit its own removal (thesis 4.2.2)
    copies = [copy for copy in copies if newest.membership.member(copy.node_id)]
    winners = [copy for copy in copies if any(_may_win(copy, group) for group in _groups(copy, copies))]
    if not winners:
        return Expected(newest, elects=False)
    if any(winner.last_entry < newest.last_entry for winner in winners):
        return None

    voters = [copy for copy in copies if newest.membership.is_voter(copy.node_id, copy.incarnation)]
    has_all_voters = {copy.node_id for copy in voters} == {member.node_id for member in _voters(newest.membership)}
    marks = [mark for copy in copies for mark in copy.marks]
    if not has_all_voters or any(newest.last_entry < mark.position for mark in marks):
        return None
    return Expected(newest, elects=True, needs_stale_votes=not _is_majority(newest, _intact(voters, marks)))


def most_telling[Backup](choices: Sequence[tuple[Backup, Expected]]) -> tuple[Backup, Expected]:
    """Prefer the rare outcomes: an election with stale votes, and then a refusal."""
    return max(choices, key=lambda choice: (choice[1].needs_stale_votes, not choice[1].elects))


def _is_voter_without_log(copy: DiskCopy, copies: Sequence[DiskCopy]) -> bool:
    """Such a server belongs to no cluster yet, so it accepts no evidence before its first entries."""
    is_voter = any(other.membership.is_voter(copy.node_id, copy.incarnation) for other in copies)
    return is_voter and copy.last_entry == (0, 0)


def _groups(candidate: DiskCopy, copies: Sequence[DiskCopy]) -> Iterator[tuple[DiskCopy, ...]]:
    """Each set of voters whose logs would let them vote for the candidate."""
    voters = [
        copy
        for copy in copies
        if candidate.membership.is_voter(copy.node_id, copy.incarnation) and copy.last_entry <= candidate.last_entry
    ]
    for size in range(1, len(voters) + 1):
        yield from combinations(voters, size)


def _may_win(candidate: DiskCopy, group: Sequence[DiskCopy]) -> bool:
    """Whether this group may elect the candidate, as long as it hears from no other server."""
    marks = [mark for copy in (candidate, *group) for mark in copy.lasting_marks()]
    if any(candidate.last_entry < mark.position for mark in marks) and list(group) != [candidate]:
        return False
    is_unanimous = len(group) == len({member.node_id for member in _voters(candidate.membership)})
    return is_unanimous or _is_majority(candidate, _intact(group, marks))


def _intact(copies: Sequence[DiskCopy], marks: Sequence[Acknowledged]) -> list[str]:
    return [
        copy.node_id
        for copy in copies
        if all(copy.last_entry >= mark.position for mark in marks if mark.incarnation == copy.incarnation)
    ]


def _is_majority(candidate: DiskCopy, names: Sequence[str]) -> bool:
    return not any(won_by_a_majority(candidate.node_id, 0, candidate.membership, names))


def _voters(membership: Membership) -> tuple[Member, ...]:
    return (*membership.voters, *membership.outgoing)
