"""Rename the servers and raise the terms that a single server sees. This is transparent to the scenario.

A secret only hides the values from a class that has them hard-coded. It keeps the order of the names and terms, and
leaves the logs as long as they are, so that any other class behaves the same with every secret.
"""

import random
from collections.abc import Iterable, Mapping
from typing import Any, assert_never

from raftlab.learning import AppendEntries, AppendReply, Configuration, Entry, Message, RequestVote, VoteReply
from raftlab.learning.runtime.program import (
    Channel,
    ProgramResponse,
    ReportedState,
    RespondToRead,
    Save,
    Send,
    SendSnapshot,
    SetTimer,
)

NAMES = tuple(f"n{number}" for number in range(1, 10))
HIDDEN_NUMBERS = range(10, 100)  # of equal length, so that they sort the same as strings
ADDED_TERMS = (1000, 9999)  # above every index and every term of a scenario


class Disguise:
    """A channel that translates between the scenario and the server."""

    def __init__(self, channel: Channel, secret: str, *, reverses_names: bool) -> None:
        rng = random.Random(secret)
        self._channel = channel
        terms = rng.randint(*ADDED_TERMS) if secret else 0
        hidden = [f"n{number}" for number in rng.sample(HIDDEN_NUMBERS, len(NAMES))] if secret else NAMES
        names = dict(zip(NAMES, sorted(hidden, reverse=reverses_names), strict=True))
        self._hide = _Translation(names, terms)
        self._reveal = _Translation({name: known for known, name in names.items()}, -terms)

    def ask(self, event: dict[str, Any]) -> ProgramResponse:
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
            ("log", self._hide.entries),
        ):
            if name in event:
                event[name] = translate(event[name])

        response: ProgramResponse = self._channel.ask(event)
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

    def _reveal_state(self, state: ReportedState) -> None:
        reveal = self._reveal
        state.current_term = reveal.term(state.current_term)
        state.voted_for = reveal.name(state.voted_for)
        state.peers = reveal.names(state.peers)
        state.log = state.log and reveal.entries(state.log)
        state.append = reveal.entries(state.append)


class _Translation:
    """One direction of the mapping. Terms are shifted by a fixed offset and clamped at 0."""

    def __init__(self, names: Mapping[str, str], terms: int) -> None:
        self._names = names
        self._terms = terms

    def name(self, name: str) -> str:
        return self._names.get(name, name)

    def names(self, names: Iterable[str]) -> list[str]:
        return [*map(self.name, names)]

    def term(self, term: int) -> int:
        return max(0, term + self._terms)

    def entry_term(self, term: int) -> int:
        return term and self.term(term)  # an empty log ends in term 0

    def command(self, command: bytes | Configuration) -> bytes | Configuration:
        if isinstance(command, Configuration):
            return Configuration(tuple(self.names(command.members)), command.data)
        return command

    def entry(self, entry: Entry) -> Entry:
        return Entry(entry.index, self.entry_term(entry.term), self.command(entry.command))

    def entries(self, entries: Iterable[Entry]) -> list[Entry]:
        return [*map(self.entry, entries)]

    def message(self, message: Message) -> Message:
        term = self.term(message.term)
        match message:
            case RequestVote(_, index, last_term):
                return RequestVote(term, index, self.entry_term(last_term))
            case VoteReply():
                return VoteReply(term, message.vote_granted)
            case AppendEntries(_, index, previous, entries, commit, round_):
                new = tuple(self.entries(entries))
                return AppendEntries(term, index, self.entry_term(previous), new, commit, round_)
            case AppendReply():
                return AppendReply(term, message.success, message.match_index, message.round)
            case _:
                assert_never(message)
