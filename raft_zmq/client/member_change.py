"""A membership change. If its response is lost, the leader's configuration shows whether it completed."""

from collections.abc import Sequence
from functools import partial

import msgspec

from raft_zmq.client.calls import RESEND_S
from raft_zmq.client.engine import Engine
from raft_zmq.core.membership import Member
from raft_zmq.wire.client_messages import ChangeMembers, NodeStatus, Status


class MemberChange:
    """A change that is sent only once, because a retry could undo another administrator's change."""

    def __init__(self, add: Sequence[Member], promote: Sequence[str], remove: Sequence[str]) -> None:
        self._request = partial(ChangeMembers, add=tuple(add), promote=tuple(promote), remove=tuple(remove))
        self._members = {*promote, *(member.node_id for member in add)}
        self._voters = set(promote)
        self._removed = set(remove)
        self._entry = (0, 0)  # the leader's last term and index when it first reported the desired members

    def send(self, engine: Engine, timeout_s: float) -> None:
        """Return when the new configuration is committed. Raises the errors of the client."""
        call = engine.ask(self._request, timeout_s, retry=False)
        while not engine.has_ended(call, RESEND_S):
            status = engine.ask(Status, RESEND_S)
            if engine.has_ended(status, RESEND_S) and status.error is None and self._is_complete(status.body):
                return
        engine.wait_for(call)

    def _is_complete(self, body: bytes) -> bool:
        """Whether the leader has committed a configuration with the desired members."""
        try:
            found = msgspec.msgpack.decode(body, type=NodeStatus)
        except msgspec.MsgspecError:
            return False
        members = {*found.voters, *found.learners}
        wanted = self._voters <= set(found.voters) and self._members <= members and not self._removed & members
        if found.role != "leader" or found.outgoing or not wanted:
            self._entry = (0, 0)
            return False
        if self._entry[0] != found.term:
            self._entry = (found.term, found.last_log_index)
        return found.commit_index >= self._entry[1]
