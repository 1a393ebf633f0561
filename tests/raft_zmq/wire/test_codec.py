"""Frames to messages and back: every message survives the way, and nothing else gets through."""

import functools
from typing import Any, get_args

import msgspec
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec import inspect

from raft_zmq.core.log import ENTRY_BYTES
from raft_zmq.core.messages import AppendEntries, Entry, EntryKind, TimeoutNow
from raft_zmq.errors import PeerError
from raft_zmq.wire import codec
from raft_zmq.wire.client_messages import Rejected, Request, Response, Status, Write
from raft_zmq.wire.frames import CLIENT_BATCH_MAX, COMMAND_BYTES_MAX, FRAME_BYTES_MAX, ClientHeader, PeerHeader
from raft_zmq.wire.node_messages import NodeMessage

HIGHEST = 2**63 - 1

quick = settings(max_examples=25)


def values_of(kind: inspect.Type) -> st.SearchStrategy[Any]:
    """Every value that a field of that type may hold."""
    match kind:
        case inspect.IntType(ge=least, le=most):
            return st.integers(-(2**63) if least is None else least, 2**63 - 1 if most is None else most)
        case inspect.FloatType(ge=least, le=most):
            return st.floats(least, most, allow_nan=False)
        case inspect.StrType(min_length=least, max_length=most):
            return st.text(st.characters(exclude_categories=["Cs"]), min_size=least or 0, max_size=min(most or 30, 30))
        case inspect.BytesType(min_length=least, max_length=most):
            return st.binary(min_size=least or 0, max_size=min(most or 100, 100))
        case inspect.BoolType():
            return st.booleans()
        case inspect.NoneType():
            return st.none()
        case inspect.LiteralType(values=values):
            return st.sampled_from(values)
        case inspect.DictType(key_type=key, value_type=value):
            return st.dictionaries(values_of(key), values_of(value), max_size=5)
        case inspect.EnumType(cls=enumeration):
            return st.sampled_from(enumeration)
        case inspect.VarTupleType(item_type=item):
            return st.lists(values_of(item), max_size=5).map(tuple)
        case inspect.TupleType(item_types=items):
            return st.tuples(*map(values_of, items))
        case inspect.StructType(cls=struct, fields=fields):
            return st.builds(struct, **{field.name: values_of(field.type) for field in fields})
        case inspect.UnionType(types=types):
            return st.one_of([values_of(member) for member in types])
    raise TypeError(kind)


@functools.cache
def messages_of(union: Any) -> st.SearchStrategy[Any]:
    return st.one_of([values_of(inspect.type_info(kind)) for kind in get_args(union)])


@pytest.mark.parametrize(
    ("union", "encode", "decode"),
    [
        (NodeMessage, lambda sent: list(map(codec.encode, sent)), lambda frames: list(map(codec.decode_peer, frames))),
        (Request, codec.encode, codec.decode_requests),
        (Response, codec.encode, codec.decode_responses),
    ],
)
@quick
@given(data=st.data())
def test_messages_survive(union: Any, encode: Any, decode: Any, data: st.DataObject) -> None:
    messages = data.draw(st.lists(messages_of(union), max_size=10))
    assert decode(encode(messages)) == messages


@quick
@given(peer=values_of(inspect.type_info(PeerHeader)), client=values_of(inspect.type_info(ClientHeader)))
def test_headers_survive(peer: PeerHeader, client: ClientHeader) -> None:
    assert codec.decode_peer_header(codec.encode(peer)) == peer
    assert codec.decode_client_header(codec.encode(client)) == client


DECODERS = [
    codec.decode_peer,
    codec.decode_peer_header,
    codec.decode_client_header,
    codec.decode_requests,
    codec.decode_responses,
]
GOOD_FRAMES = [
    codec.encode(TimeoutNow(term=3)),
    codec.encode(
        AppendEntries(
            term=1,
            prev_log_index=1,
            prev_log_term=1,
            entries=(Entry(2, 1, EntryKind.COMMAND, b"data"),),
            leader_commit=1,
            read_token=0,
        )
    ),
    codec.encode(PeerHeader(1, "raft", "n1", "x")),
    codec.encode([Write(1, b"c"), Status(2)]),
    codec.encode([Rejected(1, "invalid", "text")]),
]


@pytest.mark.parametrize("frame", GOOD_FRAMES)
def test_shorter_and_longer_frames_are_rejected(frame: bytes) -> None:
    for wrong in (*(frame[:length] for length in range(len(frame))), frame + b"\xc0"):
        for decoder in DECODERS:
            with pytest.raises(PeerError):
                decoder(wrong)


@pytest.mark.parametrize("decoder", DECODERS)
@pytest.mark.parametrize(
    "frame",
    [
        b"\x93\xaaTimeoutNow\x01" + b"\x91" * 10_000_000 + b"\x01",  # nested deeper than any stack
        b"\xdd\xff\xff\xff\xff",  # an array said to hold 2**32 - 1 elements
        b"\x97\xadAppendEntries\x01\x01\x01\xdd\xff\xff\xff\xff",
        b"\x91\x93\xa5Write\x01\xc6\xff\xff\xff\xff",  # bytes said to be 4 GiB
        b"\x92\xa3\xff\xfe\xfd\x01",  # text that is not UTF-8
    ],
    ids=["deep", "array", "entries", "bytes", "text"],
)
def test_hostile_frames_give_nothing(decoder: Any, frame: bytes) -> None:
    with pytest.raises(PeerError):
        decoder(frame)
    requests, rejections = codec.sort_requests(frame)
    assert (requests, {rejection.request_id for rejection in rejections}) == ([], {0})


def test_an_error_quotes_little_of_what_was_sent() -> None:
    with pytest.raises(PeerError) as caught:
        codec.decode_peer(msgspec.msgpack.encode(["x" * 1_000_000, 1]))
    assert len(str(caught.value)) < 400


def test_unknown_kind_is_named() -> None:
    with pytest.raises(PeerError, match=r"peer message: cannot decode 11 bytes: .*'Surprise'"):
        codec.decode_peer(b"\x92\xa8Surprise\x01")


def test_a_field_of_a_newer_version_is_skipped() -> None:
    longer = msgspec.msgpack.encode(["TimeoutNow", 3, {"new": [1, 2]}])
    assert codec.decode_peer(longer) == TimeoutNow(term=3)


def test_a_batch_has_a_bound() -> None:
    bound = [Status(1)] * CLIENT_BATCH_MAX
    assert codec.sort_requests(codec.encode(bound)) == (codec.decode_requests(codec.encode(bound)), [])
    larger = codec.encode([*bound, Status(1)])
    with pytest.raises(PeerError):
        codec.decode_requests(larger)
    assert len(codec.sort_requests(larger)[1]) == 1


@quick
@given(requests=st.lists(messages_of(Request) | st.just(None), min_size=1, max_size=8))
def test_valid_requests_are_separated_from_invalid_ones(requests: list[Request | None]) -> None:
    frame = msgspec.msgpack.encode([request or ["Surprise", 9] for request in requests])
    good, rejections = codec.sort_requests(frame)
    assert good == [request for request in requests if request]
    assert [(rejection.request_id, rejection.kind) for rejection in rejections] == [(9, "invalid")] * requests.count(
        None
    )


@pytest.mark.parametrize("data", [b"", b"x" * 100, b"x" * 70_000], ids=len)
def test_entry_overhead_stays_within_its_limit(data):
    """a batch of entries is cut by that, and a frame beyond the limit would end the connection"""
    entries = tuple(Entry(HIGHEST, HIGHEST, EntryKind.CONFIGURATION, data) for _ in range(100))
    message = AppendEntries(
        term=HIGHEST,
        prev_log_index=HIGHEST,
        prev_log_term=HIGHEST,
        entries=(),
        leader_commit=HIGHEST,
        read_token=HIGHEST,
        sync_ms=2**31 - 1,
    )
    one, all_of_them = (
        len(codec.encode(msgspec.structs.replace(message, entries=some))) for some in (entries[:1], entries)
    )
    assert (all_of_them - one) / 99 <= len(data) + ENTRY_BYTES
    assert one - len(data) <= FRAME_BYTES_MAX - COMMAND_BYTES_MAX
