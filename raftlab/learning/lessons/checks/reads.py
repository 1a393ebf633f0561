"""A read needs a round trip to other members (§8). This finds a shortcut even if the result happens to be fresh."""

from typing import Any, ClassVar

from msgspec.structs import replace

from raftlab.base import rules
from raftlab.base.texts import Text
from raftlab.learning import AppendEntries, AppendReply, Message
from raftlab.learning.lessons.checks.state import latest_members
from raftlab.learning.runtime.program import Program, RespondToRead, Send, SendSnapshot
from raftlab.simulation.core.violated import violated

UNCONFIRMED_READ = replace(rules.READ_IS_FRESH, failure="a read can return a stale value")
EARLY_READ = replace(
    UNCONFIRMED_READ,
    claim="A new leader serves reads only after committing an entry from its own term.",
    hint="Serve a read only once you have committed an entry from your term.",
)


class PendingRead:
    """What a server has learned since a read arrived. A design need not number its requests, so round 0 fits all."""

    def __init__(self, me: str) -> None:
        self.confirmed_by = {me}
        self._asked: set[tuple[str, int]] = set()  # peer and round
        self._configurations: set[tuple[frozenset[str], frozenset[str]]] = set()

    def uses(self, latest: frozenset[str], committed: frozenset[str]) -> None:
        self._configurations.add((latest, committed))

    def sent_to(self, peer: str, round_: int = 0) -> None:
        self._asked |= {(peer, round_), (peer, 0)}

    def received_from(self, peer: str, round_: int = 0) -> None:
        if (peer, round_) in self._asked:
            self.confirmed_by.add(peer)

    def is_confirmed(self) -> bool:
        """Whether enough members have confirmed the leader since the read arrived.

        Half of the members are enough, because the other half cannot elect a leader. Until a change is committed, the
        previous members can elect one too. A majority of either configuration includes half of the other.
        """
        return any(self._has_half(latest) and self._has_half(committed) for latest, committed in self._configurations)

    def _has_half(self, members: frozenset[str]) -> bool:
        return 2 * len(members & self.confirmed_by) >= len(members)


class CheckedReads(Program):
    """A server that raises ViolationError from the call that serves an unconfirmed read."""

    checks_reads: ClassVar[bool] = True

    def __init__(self, me: str, *arguments: Any, **state: Any) -> None:
        self._me = me
        self._reads: dict[int, PendingRead] = {}
        self._replies: set[tuple[str, AppendReply]] = set()
        super().__init__(me, *arguments, **state)

    def on_message(self, sender: str, message: Message) -> None:
        if isinstance(message, AppendReply) and message.term == self.current_term:
            self._count_reply(sender, message)
        super().on_message(sender, message)

    def _count_reply(self, sender: str, reply: AppendReply) -> None:
        """A reply that equals an earlier one confirms nothing, because no server can tell it from a copy."""
        if (sender, reply) not in self._replies:
            self._replies.add((sender, reply))
            for read in self._reads.values():
                read.received_from(sender, reply.round)

    def _ask(self, event: str, **fields: Any) -> Any:
        if event == "read" and self.checks_reads:
            self._reads[fields["read"]] = PendingRead(self._me)
        if not self._reads:
            return super()._ask(event, **fields)

        self._note_members()
        response = super()._ask(event, **fields)
        self._note_members()

        for action in response.actions:
            self._note_action(action)
        if self.role != "leader":
            self._reads.clear()  # the node rejects them
        return response

    def _do(self, action: Any, event: str, received: object) -> None:
        """The node serves a read at the commit index of that moment, even if the call raises it afterwards."""
        if isinstance(action, RespondToRead) and action.read in self._reads:
            self._check_commit_index()
        super()._do(action, event, received)

    def _note_members(self) -> None:
        latest = latest_members(self.log)
        committed = latest_members([entry for entry in self.log if entry.index <= self.commit_index])
        for read in self._reads.values():
            read.uses(latest, committed)

    def _note_action(self, action: object) -> None:
        match action:
            case Send(to=peer, message=AppendEntries(round=round_)):
                for read in self._reads.values():
                    read.sent_to(peer, round_)
            case SendSnapshot(to=peer):
                for read in self._reads.values():
                    read.sent_to(peer)
            case RespondToRead(read=number) if number in self._reads:
                self._check_confirmed(self._reads.pop(number))
            case _:
                pass

    def _check_confirmed(self, read: PendingRead) -> None:
        if not read.is_confirmed():
            problem = Text(
                t"{self._me} served a read, "
                t"but only {', '.join(sorted(read.confirmed_by))} had confirmed its leadership since the read "
                t"arrived. The members are {', '.join(sorted(latest_members(self.log)))}."
            )
            raise violated(UNCONFIRMED_READ, problem)

    def _check_commit_index(self) -> None:
        inherited = [entry.index for entry in self.log if entry.term < self.current_term]
        if self.role == "leader" and inherited and self.commit_index < inherited[-1]:
            problem = Text(
                t"{self._me} served a read at commit_index {self.commit_index}, "
                t"but an earlier leader may have committed entry {inherited[-1]}."
            )
            raise violated(EARLY_READ, problem)
