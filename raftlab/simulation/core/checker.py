"""Check the invariants of raftlab/simulation/core/invariants.py after every round of every server."""

import hashlib
from collections.abc import Callable, Iterator, Sequence
from itertools import chain, takewhile
from typing import Protocol

from raft_zmq.core.config import KEPT_LOGS
from raft_zmq.core.inputs import CoreInput, Received, SnapshotWritten
from raft_zmq.core.interface import RaftCore, Status
from raft_zmq.core.membership import Membership, decode
from raft_zmq.core.messages import Entry, EntryKind, PeerMessage, VoteRequest
from raft_zmq.core.ready import Ready
from raft_zmq.core.stored import Stored
from raft_zmq.errors import InvariantError
from raft_zmq.events import BecameLeader, LogTruncated
from raft_zmq.state_machine.replica import Replica
from raftlab.base.rules import Rule
from raftlab.simulation.core import invariants
from raftlab.simulation.core.disk import CoreDisk, Snapshot, SyncedLog
from raftlab.simulation.core.invariants import LEADER, Seen, View
from raftlab.simulation.core.options import Options
from raftlab.verdict.verdict import Violation, of

Memberships = list[tuple[int, Membership]]  # (index it was appended at, membership), the newest last


class CheckedServer(Protocol):
    """The server attributes that the checker reads."""

    node_id: str
    config: Options
    core: RaftCore
    replica: Replica
    disk: CoreDisk


def view_of(server: CheckedServer) -> View:
    """Return the part of a server's state that the invariants check."""
    return _view(server, server.core.status())


def _view(server: CheckedServer, status: Status) -> View:
    return View(
        server.node_id,
        status.role.value,
        status.term,
        status.voted_for,
        status.commit_index,
        server.core.log.last_index,
    )


def _unsynced_memberships(core: RaftCore) -> Iterator[Membership]:
    """Yield the configurations in the part of the log that is not synced yet.

    A leader that saves late (thesis 10.2.1) uses a configuration before any write contains it.
    """
    log = core.log
    for entry in log.entries(max(log.stable_index + 1, log.first_index), log.last_index):
        if entry.kind == EntryKind.CONFIGURATION:
            yield decode(entry.data)


def _latest_change(memberships: Memberships) -> tuple[int, Membership]:
    """The latest configuration, with the index at which it took effect. Later entries may have repeated it."""
    _, latest = memberships[-1]
    return list(takewhile(lambda each: each[1] == latest, reversed(memberships)))[-1]


class ViolationError(InvariantError):
    """A run violated a rule. The caller adds the time and the causes, which it finds in the trace."""

    def __init__(self, rule: Rule, violation: Violation) -> None:
        super().__init__(violation.what)
        self.rule = rule
        self.violation = of(rule, violation)


class InvariantChecker:
    """Checks all servers of a simulated cluster."""

    def __init__(self) -> None:
        self.seen = Seen()
        self.ignored: frozenset[str] = frozenset()  # rule IDs
        self.counts_votes_at_once = True  # False: a server may become leader some time after the deciding vote
        self.durable: dict[tuple[str, str], SyncedLog] = {}  # (node id, incarnation) -> synced log, wiped ones included
        self.before_old_copy: dict[tuple[str, str], SyncedLog] = {}  # the same for disks that returned from an old copy
        self._views: dict[str, View] = {}
        self.memberships: dict[str, Memberships] = {}  # by node id: configurations used since the node last started
        self._term_at_start: dict[str, int] = {}  # a server forgets the votes for this term when it restarts
        self._votes: dict[tuple[str, str, int], set[str]] = {}  # (candidate, its incarnation, term) -> its voters
        self._reads: dict[tuple[str, int], int] = {}  # (node id, ticket) -> commit index at the request

    # -- starts and inputs ---------------------------------------------------------------------------------------------

    def started(self, server: CheckedServer, stored: Stored) -> None:
        """Record the state with which a server has started from its disk."""
        after = view_of(server)
        # Votes that it requested before it lost its disk may still arrive.
        earlier_terms = (self._views.get(after.node_id, after).term, self._term_at_start.get(after.node_id, 0))
        self._term_at_start[after.node_id] = max(after.term, *earlier_terms)
        self._views[after.node_id] = after
        self.durable[after.node_id, server.disk.incarnation] = server.disk.log
        self.memberships[after.node_id] = stored.memberships()

    def stepped(self, server: CheckedServer, item: CoreInput, before: Status | None) -> None:
        """Check the effect of one input: a pre-vote request, a vote, or a written snapshot.

        Call this after each input. `before` is the server's status before it, which only a VoteRequest needs.
        """
        message = item.message if isinstance(item, Received) else None
        if isinstance(message, VoteRequest) and message.pre_vote:
            assert before is not None
            votes = [(status.term, status.voted_for) for status in (before, server.core.status())]
            self._check(invariants.pre_vote_changes_nothing, server.node_id, *votes)
        if isinstance(item, Received) and message and invariants.is_vote(message) and self.counts_votes_at_once:
            self._count_vote(server, item.sender, item.incarnation, message.term)
        if isinstance(item, SnapshotWritten):
            log = server.core.log
            config = server.config
            below = log.entries(log.first_index, item.index)
            bytes_max = KEPT_LOGS * config.snapshot_log_bytes
            self._check(invariants.compaction_is_bounded, server.node_id, below, config.trailing_entries, bytes_max)

    def _count_vote(self, server: CheckedServer, voter: str, incarnation: str, term: int) -> None:
        if self.has_withdrawn(server, term):
            return
        if {(voter, incarnation), (server.node_id, server.disk.incarnation)} & self.before_old_copy.keys():
            return  # the vote counts only until a witness exposes the copy

        after = view_of(server)
        membership = server.core.status().membership
        if term == after.term > self._term_at_start[after.node_id] and membership.is_voter(voter, incarnation):
            votes = self._votes.setdefault((after.node_id, server.disk.incarnation, term), {after.node_id})
            votes.add(voter)
            self._check(invariants.majority_makes_a_leader, self.seen, after, membership, votes)

    def read_asked(self, node_id: str, ticket: int) -> None:
        """Record the commit index when a client requests a read, which must reflect everything committed so far."""
        self._reads[node_id, ticket] = self.seen.commit_index

    # -- rounds --------------------------------------------------------------------------------------------------------

    def round(self, server: CheckedServer, ready: Ready) -> None:
        """Check a server's state and its Ready against the invariants, before the server acts on that Ready."""
        status = server.core.status()
        after = _view(server, status)
        seen = self.seen
        before = self._views[after.node_id]
        memory = server.core.log
        disk = server.disk
        self._check(invariants.term_never_goes_back, before, after)
        self._check_vote(server, before, after)
        self._check(invariants.candidate_records_its_vote, after, (*ready.messages, *ready.messages_after_sync))
        self._check(invariants.election_safety, seen, after)
        self._check(invariants.commit_index_never_goes_back, before, after)
        self._check_entries(before, after, ready, disk.log)
        if ready.reset_log_to is None:
            stable = memory.stable_index
            synced = disk.log.term_at(stable)
            self._check(invariants.counts_only_what_is_synced, after.node_id, stable, memory.term_at(stable), synced)
        used = self._check_membership(server, after, status.membership, ready)
        for event in ready.events:
            if isinstance(event, BecameLeader):
                seen.elected_with[event.term] = event.last_log_index, event.last_log_term
                self._check(invariants.won_by_a_majority, after.node_id, event.term, status.membership, event.votes)
        if after.commit_index > before.commit_index:
            self._check_commit(server, before, after, used)
        if after.role == LEADER and (before.role, before.term) != (LEADER, after.term):
            self._check(invariants.leader_completeness, seen, after, memory)
        self._views[after.node_id] = after
        for read in ready.reads:
            committed_before = self._reads.pop((after.node_id, read.ticket))
            self._check(invariants.read_is_fresh, seen, after, memory, read.read_index, committed_before)

    def _check_vote(self, server: CheckedServer, before: View, after: View) -> None:
        withdrawn = after.node_id if self.has_withdrawn(server, before.term) else None
        on_disk = (after.node_id, server.disk.incarnation, before.term)
        if withdrawn and self.seen.votes.get(on_disk) == withdrawn:
            del self.seen.votes[on_disk]
        if before.voted_for != withdrawn:
            self._check(invariants.vote_never_changes, before, after)

    def has_withdrawn(self, server: CheckedServer, term: int) -> bool:
        """Whether a user's Raft has given up its election in this term without winning it, so that it may vote again.

        Only a candidate counts its vote for itself, and `won_by_a_majority` notices if it still does. The engine has
        no `follower_term`, because it promises to follow Figure 2.
        """
        return getattr(server.core, "follower_term", -1) >= term and self.seen.leaders.get(term) != server.node_id

    def _check_entries(self, before: View, after: View, ready: Ready, log: SyncedLog) -> None:
        entries = ready.entries
        reset_to = ready.reset_log_to
        if conflict := self._deleted_conflict(ready):
            # To delete without appending, a user's Raft rewrites the entry before the conflict, or resets its log.
            entries = [entry for entry in entries if entry.index >= conflict]
            if reset_to is not None and reset_to[0] == conflict - 1:
                reset_to = None

        if reset_to is not None:
            self._check(invariants.snapshot_keeps_what_matches, after.node_id, log, reset_to)
        elif entries:
            self._check(invariants.truncates_only_a_conflict, after.node_id, log, entries)
            self._check(invariants.committed_entries_stay, before, entries)
        self._check(invariants.leader_append_only, before, after, entries, log)

    def _deleted_conflict(self, ready: Ready) -> int | None:
        """The first index that the round deletes, if nothing replaces that entry and the leader lacks it."""
        deletions = [event for event in ready.events if isinstance(event, LogTruncated)]
        first = min(deletions, key=lambda event: event.first_index, default=None)
        if first is None or first.leader_term or not first.terms or first.first_index <= first.commit_index:
            return None
        return first.first_index if self.seen.leader_lacks(first.term, *first.terms[0]) else None

    def _check_membership(
        self, server: CheckedServer, after: View, in_use: Membership, ready: Ready
    ) -> list[Membership]:
        """Check that the configuration changes in a Ready are safe, and that the server uses the latest one.

        Returns the configurations that the server has used since the last round.
        """
        memberships = self.memberships[after.node_id]
        used = [memberships[-1][1]]
        if ready.reset_log_to is not None:
            memberships[:] = [(server.disk.snapshot.index, server.disk.snapshot.membership)]
        while ready.entries and memberships[-1][0] >= ready.entries[0].index:
            memberships.pop()
        for entry in ready.entries:
            if entry.kind == EntryKind.CONFIGURATION:
                previous_index, previous = _latest_change(memberships)
                new = decode(entry.data)
                # Followers copy what was checked on the leader. An initial or repeated configuration changes nothing.
                if after.role == LEADER and entry.term == after.term and entry.index > 1 and new != previous:
                    self._check(invariants.majorities_overlap, after.node_id, previous, new)
                    self._check(invariants.one_change_at_a_time, after, server.core.log, previous_index, entry)
                memberships.append((entry.index, new))
                used.append(new)
        latest = memberships[-1][1]
        if after.last_index or latest.voters:  # the creator of a cluster is a candidate before it has a log
            self._check(invariants.latest_membership_counts, after, in_use, latest)
        return used

    def _check_commit(self, server: CheckedServer, before: View, after: View, used: Sequence[Membership]) -> None:
        log = server.core.log
        seen = self.seen
        self._check(invariants.only_leaders_commit_first, seen, before, after)
        self._check(invariants.leader_commits_its_own_term, before, after, log)
        self._check(invariants.commits_what_was_committed, seen, after, log)
        if invariants.note_committed(seen, before, after, log):
            index = after.commit_index
            term = log.term_at(index)
            durable = invariants.committed_is_durable
            in_effect = chain(used, _unsynced_memberships(server.core))
            # As with a wiped disk, the leader may count an acknowledgment from before the loss.
            logs = self.durable | {disk: lost for disk, lost in self.before_old_copy.items() if lost.has(index, term)}
            if all(any(durable(after.node_id, index, term, each, logs)) for each in in_effect):
                self._check(durable, after.node_id, index, term, used[0], logs)

    def written(self, server: CheckedServer, ready: Ready) -> None:
        """Check a write before its sync: the log must end like the one in memory, and the term must not go back."""
        log = server.core.log
        disk = server.disk
        end = disk.log.last_index, disk.log.term_at(disk.log.last_index)
        if ready.entries:
            end = ready.entries[-1].index, ready.entries[-1].term
        elif ready.reset_log_to is not None:
            end = ready.reset_log_to
        if not getattr(log, "may_save_late", False):
            self._check(invariants.memory_equals_disk, server.node_id, (log.last_index, log.last_term), end)
        if ready.hard_state is not None:
            self._check(invariants.durable_term_never_goes_back, server.node_id, disk.hard_state, ready.hard_state)

    def synced(self, server: CheckedServer, ready: Ready) -> None:
        """Check one vote per term and Log Matching, once the writes of a round have been synced.

        In a single-server cluster, the server becomes leader before its new term is synced. After a crash, it may
        therefore lead the same term again with different entries.
        """
        disk = server.disk
        self._check(invariants.one_vote_per_term, self.seen, server.node_id, disk.incarnation, disk.hard_state)
        if ready.entries:
            previous_term = disk.log.term_at(ready.entries[0].index - 1)
            self._check(invariants.log_matching, self.seen, server.node_id, previous_term, ready.entries)

    def sent(self, node_id: str, to: str, message: PeerMessage, disk: CoreDisk) -> None:
        """Check that whatever a sent message promises is already on the sender's disk."""
        self._check(invariants.promise_is_durable, node_id, to, message, disk.hard_state, disk.log)

    def disk_restored(self, node_id: str, disk: CoreDisk) -> None:
        """Record that a disk was restored from an old copy. It may then vote again (see `CoreFaults.old_copy`)."""
        self.before_old_copy[node_id, disk.incarnation] = self.durable[node_id, disk.incarnation]
        self.durable[node_id, disk.incarnation] = disk.log
        for key in [key for key in self.seen.votes if key[:2] == (node_id, disk.incarnation)]:
            del self.seen.votes[key]

    # -- the state machine ---------------------------------------------------------------------------------------------

    def applies(self, server: CheckedServer, entries: Sequence[Entry]) -> None:
        """Check State Machine Safety for the entries that a server is about to apply."""
        self._check(invariants.state_machine_safety, self.seen, server.node_id, server.replica.last_applied, entries)

    def state_changed(self, server: CheckedServer) -> None:
        """Compare a server's digest with the others', after it has applied entries or restored a snapshot."""
        replica = server.replica
        self._check(invariants.equal_states, self.seen.digests, server.node_id, replica.last_applied, replica.digest)

    def snapshot(self, node_id: str, snapshot: Snapshot) -> None:
        """Check that a snapshot that a server has written equals all others at the same index."""
        state = hashlib.sha256(snapshot.data).hexdigest()
        self._check(invariants.equal_states, self.seen.snapshots, node_id, snapshot.index, state)

    def _check[**Arguments](
        self, invariant: Callable[Arguments, Iterator[str]], *arguments: Arguments.args, **named: Arguments.kwargs
    ) -> None:
        """Raise ViolationError if the invariant yields a violation."""
        for what in invariant(*arguments, **named):
            rule = invariants.RULES[invariant]
            if rule.id in self.ignored:
                continue
            view = next((each for each in reversed(arguments) if isinstance(each, View)), None)
            node = view.node_id if view else next(each for each in arguments if isinstance(each, str))
            raise ViolationError(rule, Violation(node=node, term=view.term if view else 0, what=what))
