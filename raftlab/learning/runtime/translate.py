"""Translate between a student's message types and the core messages that nodes exchange.

This lets student nodes and built-in nodes run in the same cluster.
"""

from itertools import accumulate
from typing import assert_never

import msgspec

from raft_zmq.core import messages as core
from raftlab.base.texts import Text
from raftlab.learning import NUMBER_MAX, AppendEntries, AppendReply, Entry, Message, RequestVote, VoteReply
from raftlab.learning.runtime.log import to_core, to_student

ENTRIES_MAX = 1_000  # in one message

_encoder = msgspec.msgpack.Encoder()
_decoder: msgspec.msgpack.Decoder[Message] = msgspec.msgpack.Decoder(Message)


def checked(message: Message) -> Message:
    """Validate a message and return it as the receiver would see it. `entries` may be given as a list."""
    kind = type(message).__name__
    if not isinstance(message, Message):
        raise TypeError(
            Text(t"node.send: expected a RequestVote, VoteReply, AppendEntries or AppendReply, found {kind}")
        )
    try:
        message = _decoder.decode(_encoder.encode(message))
    except (TypeError, OverflowError, msgspec.ValidationError) as error:
        entries = message.entries if isinstance(message, AppendEntries) else ()
        for entry in entries if isinstance(entries, list | tuple) else ():
            if not isinstance(entry, Entry):
                raise TypeError(
                    Text(t"node.send: expected entries to contain Entry objects, found {entry!r:.80}")
                ) from None
        raise TypeError(Text(t"node.send: this {kind} is invalid: {error}")) from None
    check_entries(message)
    return message


def check_entries(message: Message) -> None:
    """Raise ValueError unless a follower can store the message's entries. Their types are checked elsewhere."""
    if not isinstance(message, AppendEntries):
        return

    previous = message.prev_log_index
    for position, entry in enumerate(message.entries):
        expected = previous + 1 + position
        if entry.index != expected:
            raise ValueError(
                Text(
                    t"node.send: entries[{position}].index is {entry.index}; expected {expected}, "
                    t"because prev_log_index is {previous}"
                )
            )
        if not 0 <= entry.term <= NUMBER_MAX:
            raise ValueError(
                Text(t"node.send: entries[{position}].term is {entry.term}; expected a number from 0 to {NUMBER_MAX}")
            )


def shortened(request: AppendEntries, bytes_max: int) -> AppendEntries:
    """Truncate the request's entries to fit in one message. The reply tells the leader how many arrived."""
    if len(request.entries) <= 1:
        return request

    entries = request.entries[:ENTRIES_MAX]
    sizes = accumulate(len(entry.command) if isinstance(entry.command, bytes) else 0 for entry in entries)
    fitting = sum(size_bytes <= bytes_max for size_bytes in sizes)
    return msgspec.structs.replace(request, entries=entries[: max(1, fitting)])


def repeats(request: core.AppendEntries, earlier: core.PeerMessage) -> bool:
    """Whether a request subsumes an earlier one, which then does not need to be sent.

    A class typically sends its new entries after every command, and many commands can arrive in one batch.
    """
    return (
        isinstance(earlier, core.AppendEntries)
        and (request.term, request.prev_log_index) == (earlier.term, earlier.prev_log_index)
        and len(request.entries) >= len(earlier.entries)
    )


def outgoing(
    message: Message, request: core.PeerMessage | None, transfer: bool, compacted: int = 0
) -> core.PeerMessage:
    """Convert to a core message. `request` is the message that the class is handling.

    `compacted` is the index of the sender's log[0]. Every leader has the entries up to there, so a rejection may point
    that far forward. Any other hint can only make the leader go back.
    """
    match message:
        case RequestVote():
            return core.VoteRequest(**msgspec.structs.asdict(message), pre_vote=False, transfer=transfer)
        case VoteReply(term, vote_granted):
            return core.VoteReply(term=term, granted=vote_granted, pre_vote=False)
        case AppendEntries(term, prev_log_index, prev_log_term, entries, leader_commit, round_):
            return core.AppendEntries(
                term=term,
                prev_log_index=prev_log_index,
                prev_log_term=prev_log_term,
                entries=tuple(map(to_core, entries)),
                leader_commit=leader_commit,
                read_token=round_,
            )
        case AppendReply(term, success, match_index, round_):
            return core.AppendReply(
                term=term,
                ok=success,
                match_index=match_index if success else min(match_index, compacted),
                prev_log_index=request.prev_log_index if isinstance(request, core.AppendEntries) else 0,
                hint_index=0 if success else match_index,
                hint_term=0 if success else term,  # an entry of any term may match
                read_token=round_,
            )
        case _:
            assert_never(message)


def incoming(message: core.PeerMessage) -> Message | None:
    """Convert to a student's message, or return None if Figure 2 has no equivalent."""
    if isinstance(message, core.VoteRequest):
        return RequestVote(message.term, message.last_log_index, message.last_log_term)
    if isinstance(message, core.VoteReply) and not message.pre_vote:
        return VoteReply(message.term, message.granted)
    if isinstance(message, core.AppendEntries):
        entries = tuple(map(to_student, message.entries))
        previous = (message.prev_log_index, message.prev_log_term)
        return AppendEntries(message.term, *previous, entries, message.leader_commit, message.read_token)
    if isinstance(message, core.AppendReply):
        hint = max(message.match_index, min(message.hint_index, message.prev_log_index - 1))
        return AppendReply(message.term, message.ok, message.match_index if message.ok else hint, message.read_token)
    return None


def is_refusal(message: Message) -> bool:
    """Whether this reply refuses a vote or entries. It promises nothing, so no crash can make it untrue."""
    match message:
        case VoteReply():
            return not message.vote_granted
        case AppendReply():
            return not message.success
        case _:
            return False
