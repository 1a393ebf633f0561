"""The protocol version of a cluster is part of its configuration."""

from raft_zmq.core import inputs
from tests.raft_zmq.core.raft_group import Group


def test_leader_writes_the_version_to_the_log():
    group = Group("n1", "n2", "n3")
    group.elect("n1")
    for node_id in ("n2", "n1"):  # only the leader does this
        group.step(node_id, inputs.RaiseProtocolVersion(2))
        group.run(0.5)
        found = [server.raft.status().membership for server in group.servers.values()]
        assert [membership.protocol_version for membership in found] == [2 if node_id == "n1" else 1] * 3
    assert {len(membership.voters) for membership in found} == {3}
