"""The engine's core behind the interface of a student's Raft, so that the lessons can play the peers of one server."""

from collections.abc import Iterator
from pathlib import Path
from random import Random
from typing import Any

from msgspec.structs import replace

from raft_zmq.core import inputs
from raft_zmq.core.interface import Role
from raft_zmq.core.membership import Member, Membership, encode
from raft_zmq.core.messages import HardState, InstallSnapshot, PeerMessage
from raft_zmq.core.messages import VoteReply as CoreVoteReply
from raft_zmq.core.messages import VoteRequest as CoreVoteRequest
from raft_zmq.core.raft import Raft
from raft_zmq.core.ready import Outgoing
from raft_zmq.core.stored import Stored
from raftlab.learning import Configuration, Entry, Message
from raftlab.learning.runtime import translate
from raftlab.learning.runtime.log import to_core, to_student
from raftlab.learning.runtime.program import (
    Program,
    ProgramResponse,
    RespondToRead,
    Save,
    Send,
    SendSnapshot,
    SetTimer,
)
from raftlab.simulation.core.options import Options

DISK = "disk"  # the incarnation of every server


def engine_program(options: Options) -> Any:
    """The program of servers that run the engine's core with these options. Their members never change."""
    return _WithClock.of(Path(), lambda *_: EngineServer(options), ("read", "snapshot"), {})


class _WithClock(Program):
    """A program that is told the time, unlike a student's."""

    def _ask(self, event: str, **fields: object) -> Any:
        solo: Any = self._node
        return super()._ask(event, now_s=solo.now_s, **fields)


class EngineServer:
    """One server, whose disk syncs at once. It translates each event, and responds with what the core has done."""

    def __init__(self, options: Options) -> None:
        self._options = options
        self._actions: list[Any] = []
        self._sender = ""  # of the latest message
        self._latest_sent: dict[str, PeerMessage] = {}  # by receiver

    def ask(self, event: dict[str, Any]) -> ProgramResponse:
        self._now_s = event["now_s"]
        self._actions = []
        self._is_accepted = False
        match event["type"]:
            case "start":
                self._start(event)
            case "timer":
                self._step(inputs.Tick())
            case "message":
                self._receive(event["sender"], event["message"])
            case "command":
                self._step(inputs.Propose(0, [event["command"]]))
            case "read":
                self._step(inputs.Read(event["read"]))
            case _:
                self._use_snapshot(event["last"])

        self._actions.append(SetTimer(seconds=max(0.0, self._core.wake_at_s() - self._now_s)))
        return self._response()

    def _start(self, event: dict[str, Any]) -> None:
        me = event["me"]
        first, *entries = event["log"]
        self._peers: list[str] = event["peers"]
        self._configuration: Configuration = first.command
        self._membership = Membership(tuple(Member(name, incarnation=DISK) for name in first.command.members))
        stored = Stored(
            hard_state=HardState(event["current_term"], event["voted_for"]),
            snapshot_index=first.index,
            snapshot_term=first.term,
            snapshot_membership=self._membership,
            entries=tuple(map(to_core, entries)),
            start_term=first.term,
        )
        config = replace(self._options, node_id=me, incarnation=DISK, own_record=Member(me, incarnation=DISK))
        self._core = Raft(config, stored, Random(event["random"]).uniform, self._now_s)

    def _receive(self, sender: str, message: Message) -> None:
        self._sender = sender
        request = self._latest_sent.get(sender)  # the core needs to know which request a rejection is about
        self._step(inputs.Received(sender, DISK, translate.outgoing(message, request, transfer=False)))

    def _use_snapshot(self, last: Entry) -> None:
        """Receive the snapshot from the leader, unless it is the server's own, and compact the log."""
        status = self._core.status()
        if last.index > status.commit_index:
            members = encode(self._membership)
            chunk = InstallSnapshot(
                term=status.term, last_index=last.index, last_term=last.term, membership=members, offset=0, done=True
            )
            self._step(inputs.Received(self._sender, DISK, chunk))
        if self._core.log.snapshot_index < last.index <= self._core.status().commit_index:
            self._step(inputs.SnapshotWritten(last.index, last.term, log_bytes=0))

    def _step(self, item: inputs.CoreInput) -> None:
        """Let the core handle an input, and do its work in the order of `raft_zmq.core`."""
        self._core.step(self._now_s, item)
        while self._core.has_ready():
            ready = self._core.ready()
            self._is_accepted |= bool(ready.accepted)
            self._latest_sent.update(ready.messages)
            self._actions += _sends(ready.messages)
            self._actions += [SendSnapshot(to=to) for to, _ in ready.snapshot_sends]
            if ready.hard_state or ready.entries or ready.reset_log_to:
                self._actions.append(Save())
            self._actions += _sends(ready.messages_after_sync)
            self._actions += [RespondToRead(read=read.ticket) for read in ready.reads]
            self._core.advance()

            for chunk in ready.snapshot_chunks:
                self._core.step(self._now_s, inputs.SnapshotInstalled(chunk.last_index))
            self._grant_pre_votes([*ready.messages, *ready.messages_after_sync])

    def _grant_pre_votes(self, sent: list[Outgoing]) -> None:
        """The lessons have no message for a pre-vote, so every peer grants it at once."""
        for peer, message in sent:
            if _is_pre_vote(message):
                reply = CoreVoteReply(term=message.term, granted=True, pre_vote=True)
                self._core.step(self._now_s, inputs.Received(peer, DISK, reply))

    def _response(self) -> ProgramResponse:
        status = self._core.status()
        log = self._core.log
        start_index = log.first_index - 1
        start = Entry(start_index, log.term_at(start_index) or 0, self._configuration)
        return ProgramResponse(
            role="follower" if status.role is Role.PRE_CANDIDATE else status.role.value,
            current_term=status.term,
            voted_for=status.voted_for,
            commit_index=status.commit_index,
            peers=self._peers,
            log=[start, *map(to_student, log.entries(log.first_index, log.last_index))],
            accepted=self._is_accepted,
            actions=self._actions,
        )


def _sends(sent: list[Outgoing]) -> Iterator[Send]:
    for to, message in sent:
        if not _is_pre_vote(message) and (translated := translate.incoming(message)):
            yield Send(to=to, message=translated)


def _is_pre_vote(message: object) -> bool:
    return isinstance(message, CoreVoteRequest) and message.pre_vote
