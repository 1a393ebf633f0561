"""Admin requests that go through the core: bootstrap, membership changes and leadership transfer."""

import os
from collections.abc import Callable, Sequence
from typing import assert_never

from raft_zmq.core.inputs import Bootstrap, ChangeMembership, CoreInput, TransferLeadership
from raft_zmq.core.interface import Status
from raft_zmq.core.membership import Member, Membership
from raft_zmq.errors import SettingsError
from raft_zmq.wire import client_messages as wire
from raft_zmq.wire.frames import NODE_PROTOCOL_VERSION

BOOTSTRAP_ID_BYTES = 8


def reason_to_wait(request: wire.AdminRequest, core: Status, initial_peers: Sequence[str]) -> str:
    """Say why a bootstrap must wait: an initial member may have the data of an earlier cluster (rule 29). Else ""."""
    if not isinstance(request, wire.BootstrapCluster) or request.majority or core.membership.voters:
        return ""
    unknown = [name for name in initial_peers if name not in core.without_data]
    return f"no report of an empty disk has arrived from {', '.join(unknown)}" if unknown else ""


def core_input(
    ticket: int, request: wire.AdminRequest, membership: Membership, random_bytes: Callable[[int], bytes] = os.urandom
) -> CoreInput:
    """Return the core input for a request. Raises SettingsError if it refers to unknown members."""
    match request:
        case wire.BootstrapCluster():
            return Bootstrap(ticket, random_bytes(BOOTSTRAP_ID_BYTES).hex(), NODE_PROTOCOL_VERSION)
        case wire.Transfer(_, target):
            return TransferLeadership(ticket, target)
        case wire.ChangeMembers() as change:
            unknown = [name for name in (*change.promote, *change.remove) if membership.member(name) is None]
            if unknown:
                raise SettingsError(
                    f"expected the names of existing members, found {', '.join(unknown)}; see `raftctl members list`"
                )
            if present := [member.node_id for member in change.add if membership.member(member.node_id)]:
                raise SettingsError(
                    f"{', '.join(present)}: expected new nodes, found existing members. `raftctl members list` shows "
                    "their addresses. To move a member, start it at its new address, with settings that list a "
                    "running node. The other nodes then pick up the new address"
                )
            return ChangeMembership(ticket, *_wanted(membership, change))
        case _:
            assert_never(request)


def _wanted(membership: Membership, change: wire.ChangeMembers) -> tuple[tuple[Member, ...], tuple[Member, ...]]:
    """The voters and learners after the change."""
    promoted = [member for member in membership.learners if member.node_id in change.promote]
    moved = {*change.promote, *change.remove}
    stays = [member for member in membership.learners if member.node_id not in moved]
    voters = [member for member in membership.voters if member.node_id not in change.remove]
    return (*voters, *promoted), (*stays, *change.add)
