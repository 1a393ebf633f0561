"""Read messages from a ROUTER socket, with limits on frame count and time."""

import time
from collections.abc import Callable, Iterator

import zmq

from raft_zmq.transport.sockets import Socket, is_readable

_READ_S = 0.002  # maximum time per call, because heartbeats wait meanwhile; invalid messages take longest
_DONTWAIT = int(zmq.DONTWAIT)

type Frame = zmq.Frame
type Message = tuple[bytes, list[Frame]]  # routing ID and frames


class MessageReader:
    """Reads a message frame by frame. MAXMSGSIZE limits the size of a frame, but ZeroMQ does not limit their number."""

    def __init__(self, socket: Socket, frames_max: int, clock: Callable[[], float] = time.monotonic) -> None:
        self._clock = clock
        self._socket = socket
        self._frames_max = frames_max
        self.has_timed_out = False  # whether the last `read` may have left messages in the socket
        self._more = False  # whether the next frame belongs to an oversized message

    def read(self) -> Iterator[Message]:
        """Yield the received messages, up to a time limit. Never blocks.

        A message with too many frames is truncated to frames_max + 1.
        """
        clock, receive, frames_max = self._clock, self._socket.recv, self._frames_max
        until_s, is_first, self.has_timed_out = clock() + _READ_S, True, False
        try:
            while clock() < until_s:
                if self._more:
                    self._more = receive(_DONTWAIT, copy=False).more
                    continue
                routing_id = receive(_DONTWAIT)
                # copy=False returns a Frame with `more` and the sender's properties, without copying the data.
                frames = [frame := receive(_DONTWAIT, copy=False)]
                while (more := frame.more) and len(frames) <= frames_max:
                    frames.append(frame := receive(_DONTWAIT, copy=False))
                self._more = more
                yield routing_id, frames
                if is_first and not is_readable(self._socket):  # a system call; in a burst, one exception is cheaper
                    return
                is_first = False
        except zmq.Again:
            return
        self.has_timed_out = True


def user_key(frame: Frame) -> str:
    """Return the sender's public key, which the ZAP handler sets as user ID; "" without CURVE."""
    try:
        return str(frame.get("User-Id"))
    except zmq.ZMQError, UnicodeDecodeError:  # without CURVE the sender chooses these bytes
        return ""
