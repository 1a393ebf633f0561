"""A client follows the keys in its file, and tells a revoked key from one that the node does not know yet."""

import math
import os
from contextlib import closing
from unittest.mock import Mock

import pytest

from raft_zmq.client.calls import CallState
from raft_zmq.client.config import ClientConfig, Endpoint, load, to_yaml
from raft_zmq.client.engine import Engine
from raft_zmq.client.key_file import KeyFile
from raft_zmq.errors import RejectedError
from raft_zmq.keys import key_folder
from raft_zmq.keys.pairs import ClientKeys, client_pair, issued_keys, node_pair
from raft_zmq.wire.client_messages import Status
from tests.raft_zmq.transport.transport_world import Node, until
from tests.support.waiting import TIMEOUT_S

OLD, NEW = "o" * 32, "n" * 32
FIRST = issued_keys(client_pair(OLD, "app"), [node_pair(OLD).public])
RENAMED = issued_keys(client_pair(OLD, "app-2"), [node_pair(OLD).public])
ROTATED = issued_keys(client_pair(NEW, "app"), [node_pair(OLD).public, node_pair(NEW).public])
REPLACED = issued_keys(client_pair(NEW, "app"), [node_pair(NEW).public])


def text_of(keys: ClientKeys | None, address="127.0.0.1:1"):
    return to_yaml(ClientConfig(cluster_id="raft", endpoints=(Endpoint("n1", address),), keys=keys))


@pytest.fixture
def file(tmp_path):
    (tmp_path / "client.yaml").write_text(text_of(FIRST))
    return tmp_path / "client.yaml"


def own_after_failure(key_file):
    key_file.note_failure()
    key_file.reload(0.0)
    return key_file.keys.own


@pytest.mark.parametrize(("keys", "used"), [(ROTATED, ROTATED), (RENAMED, FIRST), (REPLACED, FIRST)])
def test_working_keys_give_way_only_to_a_rotation(file, keys, used):
    key_file = KeyFile(load(file).keys)
    file.write_text(text_of(keys))

    assert key_file.reload(0.0) == (used is not FIRST)
    assert key_file.keys.own == used.own


@pytest.mark.parametrize("text", [None, "", text_of(REPLACED)[:200], text_of(None), "\0\udcff"])
def test_unusable_file_changes_nothing_until_it_is_complete(file, text):
    key_file = KeyFile(load(file).keys)
    file.unlink()
    if text is not None:
        file.write_text(text, errors="surrogateescape")
    assert own_after_failure(key_file) == FIRST.own

    file.write_text(text_of(REPLACED))
    assert own_after_failure(key_file) == REPLACED.own


def test_mounted_secret_is_followed_from_another_working_directory(tmp_path, monkeypatch):
    for name, keys in (("..1", FIRST), ("..2", REPLACED)):
        (tmp_path / name).mkdir()
        (tmp_path / name / "client.yaml").write_text(text_of(keys))
    (tmp_path / "..data").symlink_to("..1")
    (tmp_path / "client.yaml").symlink_to("..data/client.yaml")
    monkeypatch.chdir(tmp_path)
    key_file = KeyFile(load("client.yaml").keys)
    monkeypatch.chdir("/")

    (tmp_path / "..data_tmp").symlink_to("..2")
    (tmp_path / "..data_tmp").rename(tmp_path / "..data")

    assert own_after_failure(key_file) == REPLACED.own


def test_pipe_is_not_read_again(file):
    key_file = KeyFile(load(file).keys)
    file.unlink()
    os.mkfifo(file)

    assert own_after_failure(key_file) == FIRST.own


def test_new_engine_starts_with_the_keys_that_another_has_taken(file):
    loaded = load(file).keys
    file.write_text(text_of(REPLACED))
    own_after_failure(KeyFile(loaded))

    later = KeyFile(loaded)
    later.reload(0.0)
    assert later.keys.own == REPLACED.own


class World:
    """A real client port, and an engine with the keys FIRST."""

    def __init__(self, node, engine, folder):
        self.node, self.engine, self._folder = node, engine, folder

    def change(self, name, text):
        (self._folder / name).write_text(text)
        self.node.ring.refresh()

    def ask(self):
        return self.engine.ask(Status, TIMEOUT_S, address=self.node.member.client_address)

    def run_until(self, condition):
        until(lambda: self.engine.turn(0.002) or condition(), self.node)

    def assert_is_told_of_revocation(self):
        call = self.ask()
        self.run_until(lambda: call.state is CallState.ENDED)
        assert isinstance(call.error, RejectedError)
        assert "has been revoked" in str(call.error)


@pytest.fixture
def world(tmp_path, file):
    (tmp_path / key_folder.SECRET_FILE).write_text(OLD)
    (tmp_path / key_folder.CLIENTS_FILE).write_text("app-2: {role: read-write}\n")
    with closing(Node("n1", tmp_path)) as node:
        file.write_text(text_of(FIRST, node.member.client_address))
        with closing(Engine(load(file))) as engine:
            yield World(node, engine, tmp_path)


@pytest.mark.parametrize("role", ["none", "read-write", None], ids=["in the list", "still listed", "unlisted"])
def test_revoked_client_is_told_so_without_a_connection(world, role):
    world.node.ring.revoked = frozenset() if role == "none" else frozenset({"app"})
    world.change("clients.yaml", f"app: {{role: {role}}}" if role else "")

    world.assert_is_told_of_revocation()
    assert world.node.counters.keys_admitted == 0


def test_next_call_of_a_revoked_client_waits_for_nothing(world):
    world.change("clients.yaml", "app: {role: none}")
    world.assert_is_told_of_revocation()
    poller = world.engine._links.poller = Mock(wraps=world.engine._links.poller)

    world.engine._wake_at = math.inf  # as after a pause
    call = world.ask()
    world.engine.turn(1.0)

    assert isinstance(call.error, RejectedError)
    poller.poll.assert_called_once_with(0)


def test_revoked_client_is_told_so_on_its_open_connection(world):
    world.change("clients.yaml", "app: {role: admin}")
    world.ask()
    world.run_until(lambda: world.node.batches)
    world.change("clients.yaml", "app: {role: none}")

    world.assert_is_told_of_revocation()
    assert len(world.node.batches) == 1


@pytest.mark.slow
def test_client_retries_until_its_key_reaches_the_node(world):
    call = world.ask()
    world.run_until(lambda: world.node.counters.keys_rejected["unknown_key"] >= 2)
    world.change("clients.yaml", "app: {role: read-only}")

    world.run_until(lambda: world.node.batches or call.error)
    assert call.error is None


@pytest.mark.parametrize("is_connected", [False, True])
def test_revoked_client_continues_under_the_name_in_its_file(world, file, is_connected):
    if is_connected:
        world.change("clients.yaml", "app: {role: admin}")
        call = world.ask()
        world.run_until(lambda: world.node.batches)
        world.engine.abandon(call)
    file.write_text(text_of(RENAMED))
    world.change("clients.yaml", "app: {role: none}\napp-2: {role: admin}")

    call = world.ask()
    world.run_until(lambda: call.error or "app-2" in [client for _, client, _ in world.node.batches])
    assert call.error is None
