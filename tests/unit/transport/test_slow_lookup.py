"""libzmq cannot cancel a name lookup, so a new socket would wait for that of the old one."""

from contextlib import closing
from unittest.mock import Mock

from raft_zmq.core.membership import Member
from raft_zmq.transport import families
from tests.ports import free_port
from tests.unit.transport_world import Node


def test_socket_is_kept_while_it_tries_to_reach_a_name(monkeypatch):
    monkeypatch.setattr(families, "search", Mock(return_value=None))
    with closing(Node("n1", None, clock=Mock(return_value=0.0))) as node:
        node.transport.set_members([node.member, Member("n2", f"localhost:{free_port()}")])
        link = node.transport._links["n2"]

        for now_s in range(60):
            node.clock.return_value = now_s
            node.transport.check_connections(now_s)

        assert node.transport._links["n2"] is link
