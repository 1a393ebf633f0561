"""Randomize the names, terms and indexes that a single server sees, so that they cannot be hard-coded.

The server sees extra entries at the start of its log, and higher terms. This is transparent to the scenario.
"""

import random
from collections.abc import Iterable, Mapping
from typing import Any, assert_never

from raftlab.learning import AppendEntries, AppendReply, Configuration, Entry, Message, RequestVote, VoteReply
from raftlab.learning.runtime.program import (
    Channel,
    ReportedState,
    RespondToRead,
    Response,
    Save,
    Send,
    SendSnapshot,
    SetTimer,
)

ENTRIES_MAX = 40
TERMS_MAX = 1000
FIRST_TERM = 1  # term of the extra entries


class Disguise:
    """A channel that translates between the scenario and the server."""

    def __init__(self, channel: Channel, secret: str) -> None:
        rng = random.Random(secret)
        self._channel = channel
        self._added = rng.randint(1, ENTRIES_MAX)
        terms = rng.randint(1, TERMS_MAX)
        names = {f"n{place}": f"n{number}" for place, number in enumerate(rng.sample(range(1, 100), 9), 1)}
        self._hide = _ToServer(names, self._added, terms)
        self._reveal = _FromServer({name: known for known, name in names.items()}, -self._added, -terms)
        self._start: Entry | None = None  # log[0], unless there is a snapshot

    def ask(self, event: dict[str, Any]) -> Response:
        event = dict(event)
        for name, translate in (
            ("me", self._hide.name),
            ("sender", self._hide.name),
            ("voted_for", self._hide.name),
            ("peers", self._hide.names),
            ("current_term", self._hide.term),
            ("message", self._hide.message),
            ("command", self._hide.command),
            ("last", self._hide.entry),
            ("log", self._hide_log),
        ):
            if name in event:
                event[name] = translate(event[name])

        response: Response = self._channel.ask(event)
        self._reveal_state(response)
        for action in response.actions:
            if isinstance(action, ReportedState):
                self._reveal_state(action)
            elif isinstance(action, Send):
                action.to = self._reveal.name(action.to)
                action.message = self._reveal.message(action.message)
            elif isinstance(action, SendSnapshot):
                action.to = self._reveal.name(action.to)
            elif not isinstance(action, SetTimer | Save | RespondToRead):  # they contain nothing that is disguised
                assert_never(action)
        return response

    def _hide_log(self, log: list[Entry]) -> list[Entry]:
        first, *rest = log
        if first.index:
            return self._hide.entries(log)

        self._start = first
        added = [Entry(index, FIRST_TERM, b"y") for index in range(1, self._added + 1)]
        return [Entry(0, 0, self._hide.command(first.command)), *added, *self._hide.entries(rest)]

    def _reveal_state(self, state: ReportedState) -> None:
        reveal = self._reveal
        state.current_term = reveal.term(state.current_term)
        state.commit_index = reveal.index(state.commit_index)
        state.voted_for = reveal.name(state.voted_for)
        state.peers = reveal.names(state.peers)

        if state.log is not None:
            kept = reveal.entries(state.log)
            state.log = [self._start, *kept] if self._start and state.log[0].index <= self._added else kept

        if state.append and state.append[0].index <= self._added and self._start:
            state.log = [self._start]  # a buggy server has deleted some of the extra entries
            state.append = [entry for entry in state.append if entry.index > self._added]
        state.append = [*map(reveal.entry, state.append)]


class _Translation:
    """One direction of the mapping. Numbers are shifted by a fixed offset and clamped at 0."""

    def __init__(self, names: Mapping[str, str], entries: int, terms: int) -> None:
        self._names = names
        self._entries = entries
        self._terms = terms

    def name(self, name: str) -> str:
        return self._names.get(name, name)

    def names(self, names: Iterable[str]) -> list[str]:
        return [*map(self.name, names)]

    def term(self, term: int) -> int:
        return max(0, term + self._terms)

    def index(self, index: int) -> int:
        return max(0, index + self._entries)

    def last(self, index: int, term: int) -> tuple[int, int]:
        """Translate the index and term of an entry, which may be the sentinel."""
        raise NotImplementedError

    def command(self, command: bytes | Configuration) -> bytes | Configuration:
        if isinstance(command, Configuration):
            return Configuration(tuple(self.names(command.members)), command.data)
        return command

    def entry(self, entry: Entry) -> Entry:
        return Entry(*self.last(entry.index, entry.term), self.command(entry.command))

    def entries(self, entries: Iterable[Entry]) -> list[Entry]:
        return [*map(self.entry, entries)]

    def message(self, message: Message) -> Message:
        term = self.term(message.term)
        match message:
            case RequestVote(_, index, last):
                return RequestVote(term, *self.last(index, last))
            case VoteReply():
                return VoteReply(term, message.vote_granted)
            case AppendEntries(_, index, previous, entries, commit, round_):
                new = tuple(self.entries(entries))
                return AppendEntries(term, *self.last(index, previous), new, self.index(commit), round_)
            case AppendReply():
                return AppendReply(term, message.success, self.index(message.match_index), message.round)
            case _:
                assert_never(message)


class _ToServer(_Translation):
    def last(self, index: int, term: int) -> tuple[int, int]:
        """Translate an entry's index and term for the server. The sentinel maps to the last extra entry."""
        return self.index(index), self.term(term) if index else FIRST_TERM


class _FromServer(_Translation):
    def last(self, index: int, term: int) -> tuple[int, int]:
        """Translate an entry's index and term for the scenario.

        Map extra entries to the sentinel only if their term is correct, so that a wrong term stays wrong.
        """
        if not self.index(index) and term == (FIRST_TERM if index else 0):
            return 0, 0
        return self.index(index), self.term(term)

    def entries(self, entries: Iterable[Entry]) -> list[Entry]:
        """Translate the entries, dropping the extra ones."""
        return [self.entry(entry) for entry in entries if self.index(entry.index)]
