"""A single server whose peers act at random, within the rules. It demands nothing, so only the safety rules judge it.

A cluster spends its time on heartbeats. Here, almost every event changes the server's role, log or configuration, so a
short run combines them in ways that no script has thought of.
"""

import contextlib
from collections.abc import Callable
from random import Random

from raftlab.learning import AppendEntries, AppendReply, Configuration, Entry, Message, RequestVote, VoteReply
from raftlab.learning.lessons.checks.state import is_majority, latest_members
from raftlab.learning.lessons.lab import (
    COMMAND_LESSON,
    MEMBERSHIP_LESSON,
    READ_LESSON,
    SAVE_LESSON,
    SNAPSHOT_LESSON,
    Lab,
)
from raftlab.learning.lessons.solo import ME, REACTION_S, ScriptedFollower, Solo
from raftlab.learning.runtime.failure import TooManyMessagesError, only_safety
from raftlab.learning.runtime.program import ProgramError

SIZES = (5, 3, 4)  # one server is tested in a cluster of each size
STEPS = 70  # for each server
ELECTION_STEPS = 25  # without a log, there are few states
NAMES = tuple(f"n{number}" for number in range(1, 7))  # of all possible members
HIGH_TERM = 100  # above every index, so that a class cannot confuse the two unnoticed
RECENT_MESSAGES = 8


def play(lab: Lab) -> None:
    """Play the scenario's seed, with the features of its lesson and the earlier ones."""
    for number, size in enumerate(SIZES, lab.scenario.seed):
        lab.reverses_names = number % 2 == 0
        server = lab.server(term=HIGH_TERM if number % 3 == 0 else 1, servers=size)
        peers = RandomPeers(server, lab.lesson, Random(f"{lab.scenario.seed}/{lab.lesson}/{size}"))
        # Only a cluster proves that a crash can happen, because this design's own peers may never send these messages.
        with only_safety(), contextlib.suppress(ProgramError, TooManyMessagesError):
            peers.play()
        if server.violation:
            raise server.violation
        lab.close()
    lab.reverses_names = False


class RandomPeers:
    """The rest of n1's cluster."""

    def __init__(self, server: Solo, lesson: int, rng: Random) -> None:
        self._server = server
        self._rng = rng
        self._replicates = lesson >= COMMAND_LESSON
        self._restarts = lesson >= SAVE_LESSON
        self._reads = lesson >= READ_LESSON and hasattr(server.raft, "on_read")
        self._compacts = lesson >= SNAPSHOT_LESSON and hasattr(server.raft, "on_snapshot")
        self._changes_members = lesson >= MEMBERSHIP_LESSON

        self._leader = ""  # the latest one, which may be n1
        self._term = server.raft.current_term  # in which it leads
        self._log = list(server.raft.log)  # its whole log, including what it has compacted
        self._committed = 0  # every later leader has these entries
        self._followers: dict[str, ScriptedFollower] = {}  # while n1 leads
        self._ballots: dict[tuple[int, str], Message] = {}  # by term and peer: its own request, or its reply to n1
        self._messages: list[tuple[str, Message]] = []  # all that the peers have sent
        self._read_count = 0

    def play(self) -> None:
        for _ in range(STEPS if self._replicates else ELECTION_STEPS):
            self._rng.choice(self._actions())()
            self._server.wait(REACTION_S)
            if self._server.violation:
                return
            self._observe()

    def _actions(self) -> list[Callable[[], None]]:
        """What can happen now. Repetitions make an action more likely."""
        raft = self._server.raft
        actions = [self._elect_peer, self._request_vote, self._repeat_message, self._repeat_message]
        actions += [self._restart] * (self._restarts and self._happens(0.5)) + [self._compact] * self._compacts

        if raft.role == "leader":
            actions += [self._serve_client, self._reply_as_followers] * 6 + [self._server.heartbeat]
        elif self._leader not in ("", ME) and self._term >= raft.current_term:
            actions += [self._replicate] * 4 + [self._campaign] * 3 + [self._send_snapshot] * 2 * self._compacts
        elif raft.voted_for not in (None, ME):
            actions += [self._campaign, *[self._elect_peer] * 6]
        else:
            actions += [self._campaign, self._request_vote] * 2
        return actions

    def _observe(self) -> None:
        """Learn what n1 has appended and committed."""
        raft = self._server.raft
        if raft.role == "leader" and raft.current_term >= self._term:
            self._follow_n1()
        self._committed = min(max(self._committed, raft.commit_index), self._log[-1].index)

    def _happens(self, probability: float) -> bool:
        return self._rng.random() < probability

    def _peers(self) -> list[str]:
        return sorted(latest_members(self._log) - {ME})

    def _send(self, sender: str, message: Message, *, is_delayed: bool = False) -> None:
        self._messages.append((sender, message))
        if not is_delayed:
            self._server.receive(sender, message)

    def _repeat_message(self) -> None:
        """Deliver delayed messages, or copies. Recent ones are the easiest to mistake for current ones."""
        messages = self._rng.choice((self._messages, self._messages[-RECENT_MESSAGES:]))
        for sender, message in self._rng.sample(messages, min(3, len(messages))):
            if not self._server.violation:
                self._server.receive(sender, message)

    def _restart(self) -> None:
        self._server.recover()

    # -- elections -----------------------------------------------------------------------------------------------------

    def _request_vote(self) -> None:
        """Let peers campaign, with logs that end close to n1's."""
        raft = self._server.raft
        term = raft.current_term + self._rng.choice((0, 0, 1))
        for peer in self._rng.sample(self._peers(), min(2, len(self._peers()))):
            last = raft.log[-1]
            last_term = min(term - 1, last.term + self._rng.choice((-1, 0, 0, 0, 1)))
            last_index = last.index + self._rng.choice((-1, 0, 0, 2))
            has_log = self._replicates and last_term > 0 and last_index > 0
            request = RequestVote(term, last_index, last_term) if has_log else RequestVote(term, 0, 0)

            ballot = self._ballots.setdefault((term, peer), request)
            if isinstance(ballot, RequestVote) and not self._server.violation:
                self._send(peer, ballot)

    def _campaign(self) -> None:
        """Let n1 time out. Most peers vote for it, if it has all committed entries."""
        raft = self._server.raft
        self._server.time_out()
        term = raft.current_term
        is_eligible = term > self._term and self._has(self._log[self._committed])

        asked = sorted({to for to, sent in self._server.sent if isinstance(sent, RequestVote) and sent.term == term})
        for peer in self._rng.sample(asked, len(asked)):
            ballot = self._ballots.setdefault((term, peer), VoteReply(term, is_eligible and self._happens(0.85)))
            if isinstance(ballot, VoteReply) and not self._server.violation:
                self._send(peer, ballot, is_delayed=self._happens(0.15))

    def _has(self, entry: Entry) -> bool:
        log = self._server.raft.log
        return entry.index < log[0].index or any((each.index, each.term) == (entry.index, entry.term) for each in log)

    def _elect_peer(self) -> None:
        """Let a peer win n1's term if that is still open, or else a later one. It lacks some uncommitted entries."""
        raft = self._server.raft
        voters = {
            peer for (term, peer), ballot in self._ballots.items() if ballot == VoteReply(raft.current_term, True)
        }
        is_open = raft.current_term > self._term and not voters and raft.role != "leader"
        term = raft.current_term if is_open else max(raft.current_term, self._term) + 2

        log = self._log[: self._rng.randint(self._committed, self._log[-1].index) + 1]
        if latest_members(log) == {ME}:
            return
        self._log = log
        has_voted_for_peer = is_open and raft.voted_for in self._peers()
        self._leader = str(raft.voted_for) if has_voted_for_peer else self._rng.choice(self._peers())
        self._term = term
        if not is_open:
            self._append(term - 1)  # from a leader that n1 has never heard of
        self._rng.choice((self._replicate, self._send_snapshot if self._compacts else self._replicate))()

    # -- n1 as a follower ----------------------------------------------------------------------------------------------

    def _append(self, term: int) -> None:
        for _ in range(self._rng.choice((0, 1, 1, 3)) * self._replicates):
            is_settled = latest_members(self._log[: self._committed + 1]) == latest_members(self._log)
            changes = self._changes_members and is_settled and self._happens(0.4)
            self._log.append(Entry(len(self._log), term, self._change() if changes else b"x"))

    def _change(self) -> Configuration:
        """Add or remove one server."""
        members = latest_members(self._log)
        changes = [members ^ {name} for name in NAMES if members ^ {name}]
        return Configuration(tuple(sorted(self._rng.choice(changes))), b"new")

    def _replicate(self) -> None:
        """Send a part of the leader's log, usually one that n1 can accept."""
        self._append(self._term)
        last = self._log[-1]
        if last.term == self._term and self._happens(0.4):
            own = [entry.index for entry in self._log if entry.term == self._term]
            self._committed = max(self._committed, self._rng.choice(own))

        shared = next((entry.index for entry in reversed(self._log) if self._has(entry)), 0)
        after = self._rng.choice((shared, shared, last.index, self._rng.randint(max(0, shared - 3), last.index)))
        through = self._rng.choice((last.index, self._rng.randint(after, last.index)))
        self._send(self._leader, self._request(after, through))

    def _request(self, after: int, through: int) -> AppendEntries:
        entries = tuple(self._log[after + 1 : through + 1])
        return AppendEntries(self._term, after, self._log[after].term, entries, self._committed)

    def _snapshot(self, index: int) -> Entry:
        members = tuple(sorted(latest_members(self._log[: index + 1])))
        return Entry(index, self._log[index].term, Configuration(members, b"new"))

    def _compact(self) -> None:
        index = min(self._server.raft.commit_index, self._committed)
        if index > self._server.snapshot_index:
            self._server.report_snapshot(self._snapshot(self._rng.randint(self._server.snapshot_index + 1, index)))

    def _send_snapshot(self) -> None:
        """Send a snapshot that ends after n1's commit index. As on a node, the class first sees a heartbeat."""
        raft = self._server.raft
        self._append(self._term)
        if self._log[-1].term == self._term:
            self._committed = self._log[-1].index

        start = raft.log[0]
        self._send(self._leader, AppendEntries(self._term, start.index, start.term, (), 0))
        self._server.wait(REACTION_S)
        known = max(raft.commit_index, self._server.snapshot_index)
        if known < self._committed and raft.current_term == self._term and not self._server.violation:
            self._server.report_snapshot(self._snapshot(self._rng.randint(known + 1, self._committed)))

    # -- n1 as the leader ----------------------------------------------------------------------------------------------

    def _follow_n1(self) -> None:
        raft = self._server.raft
        if (self._leader, self._term) != (ME, raft.current_term):
            self._leader, self._term = ME, raft.current_term
            self._followers = {}
        self._log[raft.log[0].index + 1 :] = raft.log[1:]

    def _serve_client(self) -> None:
        if self._reads and self._happens(0.3):
            self._read_count += 1
            self._server.read(self._read_count)
        elif self._changes_members and self._happens(0.5):
            self._server.command(self._change())
        elif self._replicates:
            self._server.command()

    def _reply_as_followers(self) -> None:
        """Let some peers, which may have left the cluster, handle one of n1's latest requests."""
        for peer in self._rng.sample(NAMES[1:], self._rng.randint(1, len(NAMES) - 1)):
            requests = [sent for sent in self._server.requests_to[peer][-2:] if sent.term == self._term]
            if requests and self._leader == ME and not self._server.violation:
                reply = self._follower(peer).copy(self._rng.choice(requests))
                if self._happens(0.03):
                    reply = AppendReply(self._term + 1, False)
                self._note_majority()
                self._send(peer, reply, is_delayed=self._happens(0.2))

    def _follower(self, peer: str) -> ScriptedFollower:
        if peer not in self._followers:
            inherited = [entry.term for entry in self._log[1:] if entry.term < self._term]
            missing = self._rng.choice((0, 0, 1, 2))
            self._followers[peer] = ScriptedFollower(
                inherited[: max(self._server.snapshot_index, len(inherited) - missing)]
            )
        return self._followers[peer]

    def _note_majority(self) -> None:
        """An entry of n1's term is committed once a majority has it, even if n1 never learns that."""
        for entry in self._log[self._committed + 1 :]:
            holders = {peer for peer, follower in self._followers.items() if len(follower.terms) > entry.index}
            if entry.term == self._term and is_majority({ME, *holders}, latest_members(self._log)):
                self._committed = entry.index
