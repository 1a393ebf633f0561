"""A new client of a load balancer, with libzmq and keys. tests/raft_zmq/client/test_service.py has the logic."""

import asyncio
import socket

import pytest
from msgspec.structs import replace

from raft_zmq import AsyncClient, RaftClient
from raft_zmq.client.config import Endpoint, load
from tests.raft_zmq.transport.transport_world import slow_link

pytestmark = pytest.mark.processes


STALLED_CONNECTIONS = 3
TIMEOUT_S = 25.0  # less than their handshake timeouts in a row


@pytest.fixture
def config(shared_node):
    """One address whose first connections are accepted by the kernel alone, as for a stalled process."""
    direct = load(shared_node.config_file)
    port = int(direct.endpoints[0].address.rpartition(":")[2])
    with socket.create_server(("127.0.0.1", 0)) as stalled, slow_link(port) as balancer:
        balancer.next_ports = [stalled.getsockname()[1]] * STALLED_CONNECTIONS
        yield replace(direct, endpoints=(Endpoint("", balancer.address),))


def test_client_gets_past_stalled_handshakes(config):
    with RaftClient(config, timeout_s=TIMEOUT_S) as client:
        assert client.incr(b"blocking") == 1


def test_async_client_gets_past_stalled_handshakes(config):
    async def write():
        async with AsyncClient(config, timeout_s=TIMEOUT_S) as client:
            return await client.incr(b"async")

    assert asyncio.run(write()) == 1
