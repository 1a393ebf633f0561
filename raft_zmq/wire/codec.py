"""Encode and decode frames. Invalid frames raise PeerError.

The decoders ignore additional fields at the end of a message, which a newer version may send. An unknown message type
is an error. The sockets limit the size of a frame.
"""

from collections.abc import Callable
from typing import Annotated, Any

import msgspec

from raft_zmq.errors import PeerError
from raft_zmq.wire.client_messages import Rejected, Request, RequestEnvelope, Response
from raft_zmq.wire.frames import CLIENT_BATCH_MAX, ClientHeader, PeerHeader
from raft_zmq.wire.node_messages import NodeMessage

_ERROR_CHARACTERS_MAX = 200  # an error message may quote the whole frame
_Batch = msgspec.Meta(max_length=CLIENT_BATCH_MAX)

Buffer = bytes | memoryview | msgspec.Raw

encode = msgspec.msgpack.Encoder().encode  # one header, one message between nodes, or a list of requests or responses


def _decoder(kind: Any, what: str) -> Callable[[Buffer], Any]:
    """Return a function that decodes a frame and turns every error into PeerError."""
    decode = msgspec.msgpack.Decoder(kind).decode

    def checked(frame: Buffer) -> Any:
        try:
            return decode(frame)
        except (msgspec.MsgspecError, UnicodeDecodeError, RecursionError) as error:  # RecursionError: deep nesting
            found = str(error)[:_ERROR_CHARACTERS_MAX]
            raise PeerError(f"{what}: cannot decode {len(frame)} bytes: {found}") from error

    return checked


decode_peer_header: Callable[[Buffer], PeerHeader] = _decoder(PeerHeader, "peer header")
decode_peer: Callable[[Buffer], NodeMessage] = _decoder(NodeMessage, "peer message")
decode_client_header: Callable[[Buffer], ClientHeader] = _decoder(ClientHeader, "client header")
decode_requests: Callable[[Buffer], list[Request]] = _decoder(Annotated[list[Request], _Batch], "requests")
decode_responses: Callable[[Buffer], list[Response]] = _decoder(Annotated[list[Response], _Batch], "responses")
_raw_requests: Callable[[Buffer], list[msgspec.Raw]] = _decoder(Annotated[list[msgspec.Raw], _Batch], "requests")
_request: Callable[[Buffer], Request] = _decoder(Request, "request")
_envelope: Callable[[Buffer], RequestEnvelope] = _decoder(RequestEnvelope, "request")


def sort_requests(frame: Buffer) -> tuple[list[Request], list[Rejected]]:
    """Decode the valid requests of a frame, and return a Rejected for each invalid one. Slower than decode_requests.

    The Rejected has the request's id, or 0 if the id or the whole frame is invalid.
    """
    requests: list[Request] = []
    rejections: list[Rejected] = []
    try:
        batch = _raw_requests(frame)
    except PeerError as error:
        return [], [Rejected(0, "invalid", str(error))]
    for raw in batch:
        try:
            requests.append(_request(raw))
        except PeerError as error:
            rejections.append(Rejected(_readable_id(raw), "invalid", str(error)))
    return requests, rejections


def _readable_id(raw: msgspec.Raw) -> int:
    try:
        return _envelope(raw).request_id
    except PeerError:
        return 0
