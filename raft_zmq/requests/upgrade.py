"""Finalize an upgrade by raising the cluster's protocol version (decision 27).

Older releases cannot open the data afterward, so the leader does it only for a request that needs it. That request is
retried until the new version is applied.
"""

from collections.abc import Callable, Sequence

from raft_zmq.core.inputs import CoreInput, RaiseProtocolVersion
from raft_zmq.core.interface import RaftCore
from raft_zmq.state_machine import version_1
from raft_zmq.state_machine.replica import Replica
from raft_zmq.wire import commands
from raft_zmq.wire.frames import NODE_PROTOCOL_VERSION, VERSION_1_COMMAND_BYTES_MAX


class Upgrade:
    """Decides when to raise the cluster's protocol version.

    `are_upgraded` tells whether members are connected and support the newest protocol version.
    """

    def __init__(self, raft: RaftCore, replica: Replica, are_upgraded: Callable[[Sequence[str]], bool]) -> None:
        self._raft = raft
        self._replica = replica
        self._are_upgraded = are_upgraded
        self.is_wanted = False

    @property
    def is_final(self) -> bool:
        return self._replica.protocol_version == NODE_PROTOCOL_VERSION

    def is_possible(self) -> bool:
        """Whether all members run this version now. One that is down may be in the middle of a rollback."""
        core = self._raft.status()
        if core.membership.protocol_version == NODE_PROTOCOL_VERSION:
            return True
        members = core.membership.node_ids()
        silent = {follower.node_id for follower in core.followers if not follower.active}
        return silent.isdisjoint(members) and self._are_upgraded(members)

    def is_needed_for(self, encoded: bytes) -> bool:
        """Whether the encoded command uses a feature that requires the upgrade to be finalized.

        Clients close sessions and release locks on their own, so neither counts as the use of a feature.
        """
        replica, command = self._replica, commands.decode_client_command(encoded)
        if not isinstance(command, commands.SessionCommand):
            return isinstance(command, commands.ClaimLock)
        if version_1.limits_values(self._raft.status().membership) and (
            len(encoded) > VERSION_1_COMMAND_BYTES_MAX or version_1.rejection(replica.machine, command.operation)
        ):
            return True
        kind = type(commands.store_operation(command))
        return commands.SINCE_VERSION.get(kind, 1) > replica.protocol_version and replica.has_keys

    def take_inputs(self) -> list[CoreInput]:
        """Return the input that raises the protocol version, if that is possible and was wanted since the last call.

        If the core is busy with another change, it ignores the input, and the client's retry repeats it.
        """
        is_wanted, self.is_wanted = self.is_wanted, False
        if is_wanted and self._raft.status().membership.protocol_version < NODE_PROTOCOL_VERSION and self.is_possible():
            return [RaiseProtocolVersion(NODE_PROTOCOL_VERSION)]
        return []
