"""A configuration that was issued during a rotation trusts the old node key only with a proof of the new secret."""

from contextlib import closing

import pytest
import zmq

from raft_zmq.client.config import ClientConfig, Endpoint, load, to_yaml
from raft_zmq.client.engine import Engine
from raft_zmq.keys import key_folder, proof
from raft_zmq.keys.pairs import ClientRole, client_pair, node_pair
from raft_zmq.node.new_keys import NewKeys
from raft_zmq.wire import codec
from raft_zmq.wire.client_messages import Done, Status
from raft_zmq.wire.frames import ClientHeader
from tests.raft_zmq.transport.transport_world import Node, until
from tests.support.waiting import TIMEOUT_S

OLD, NEW, THIRD = "o" * 32, "n" * 32, "t" * 32
ADDED, USED = f"{OLD}\nnext {NEW}", f"{OLD}\n{NEW}"


@pytest.fixture
def folder(tmp_path):
    """A keys directory after the step `add`."""
    key_folder.generate(tmp_path, {"app": ClientRole.READ_WRITE, "nightly": ClientRole.READ_ONLY})
    (tmp_path / "cluster.secret").write_text(ADDED)
    return tmp_path


def engine_for(address, keys, folder):
    """The keys pass through a client.yaml."""
    file = folder / "client.yaml"
    file.write_text(to_yaml(ClientConfig(cluster_id="raft", endpoints=(Endpoint("n1", address),), keys=keys)))
    return closing(Engine(load(file)))


def run_until(engine, condition, *nodes):
    def turn():
        engine.turn(0.002)
        return condition()

    until(turn, *nodes)


@pytest.mark.parametrize("secrets", [ADDED, USED, NEW], ids=["add", "use", "retire"])
def test_node_gets_requests_after_each_step(folder, secrets):
    keys = key_folder.load_client_keys(folder, "app")
    (folder / "cluster.secret").write_text(secrets)

    with closing(Node("n1", folder)) as node, engine_for(node.member.client_address, keys, folder) as engine:
        engine.ask(Status, TIMEOUT_S, address=node.member.client_address)
        run_until(engine, lambda: node.batches, node)


@pytest.mark.parametrize(
    "answer",
    [
        pytest.param(lambda challenge: [proof.PROOF, challenge], id="echo"),
        pytest.param(lambda challenge: [proof.PROOF, proof.answer(client_pair(OLD, "app"), challenge)], id="old key"),
        pytest.param(lambda _: [proof.PROOF, proof.answer(client_pair(NEW, "app"), bytes(32))], id="replay"),
        pytest.param(lambda _: [codec.encode(ClientHeader(1, "raft")), codec.encode([Done(1, b"")])], id="response"),
    ],
)
def test_server_with_only_the_retired_secret_gets_no_request(folder, answer):
    with zmq.Context() as context, context.socket(zmq.ROUTER) as server:
        server.linger, server.curve_server, server.curve_secretkey = 0, True, node_pair(OLD).secret
        address = f"127.0.0.1:{server.bind_to_random_port('tcp://127.0.0.1')}"

        with engine_for(address, key_folder.load_client_keys(folder, "app"), folder) as engine:
            call = engine.ask(Status, TIMEOUT_S, address=address)
            run_until(engine, lambda: server.poll(0))
            connection, kind, challenge = server.recv_multipart()
            assert kind == proof.PROOF

            server.send_multipart([connection, *answer(challenge)])
            assert not engine.has_ended(call, 0.1)
            assert not server.poll(0)


def test_each_connection_needs_its_own_proof(folder):
    keys = key_folder.load_client_keys(folder, "app")
    node = Node("n1", folder)
    address = node.member.client_address
    with engine_for(address, keys, folder) as engine, zmq.Context() as context, context.socket(zmq.ROUTER) as server:
        with closing(node):
            engine.ask(Status, TIMEOUT_S, address=address)
            run_until(engine, lambda: node.batches, node)

        server.linger, server.curve_server, server.curve_secretkey = 0, True, node_pair(OLD).secret
        server.bind(f"tcp://{address}")
        run_until(engine, lambda: server.poll(0))
        assert server.recv_multipart()[1] == proof.PROOF


def test_appearance_counts_only_for_its_rotation(folder):
    new_keys = NewKeys(
        folder, heard={client_pair(NEW, "app").public.decode(), client_pair(OLD, "nightly").public.decode()}
    )
    new_keys.save(key_folder.load_node_keys(folder))

    def after_a_restart(secrets):
        (folder / "cluster.secret").write_text(secrets)
        return NewKeys(folder, heard=()).by_client(key_folder.load_node_keys(folder))

    assert after_a_restart(ADDED) == {"app": True, "nightly": False}
    assert after_a_restart(NEW) == {}
    assert after_a_restart(f"{NEW}\nnext {THIRD}") == {"app": False, "nightly": False}
