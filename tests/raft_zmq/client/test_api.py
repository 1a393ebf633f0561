"""The names, signatures, types and errors that `raft_zmq` exports."""

import inspect
import pickle
import re
import subprocess
import sys
from pathlib import Path

import msgspec
import pytest

import raft_zmq
from raft_zmq import AsyncClient, ClientConfig, RaftClient, RaftLabError, Values, errors
from raft_zmq.client import watch
from raft_zmq.local.embedded import NodeSettings
from raft_zmq.settings import Settings
from raft_zmq.state_machine import errors as machine_errors
from raft_zmq.state_machine.replica import Replica
from raft_zmq.storage import errors as storage_errors
from raft_zmq.wire.commands import Outcome
from tests import ROOT
from tests.raft_zmq.client.fake_nodes import Leader

PAGES = "".join(
    (ROOT / "docs" / page).read_text() for page in ("build-on-it/python.md", "reference/python-guarantees.md")
)
ERRORS = {
    name: kind
    for module in (errors, watch, machine_errors, storage_errors)
    for name, kind in inspect.getmembers(module, inspect.isclass)
    if issubclass(kind, RaftLabError)
}
SAMPLES = {str: "invalid", bytes: b"name", int: 1, float: 1.0, bool: True, Path: Path("f"), Values: Values({b"k": b""})}

PROGRAM = """
from contextlib import aclosing
from raft_zmq import *

async def main(raft: AsyncClient, client: RaftClient) -> Change:
    embedded_node(node_id="n1", data_dri="data")  # type: ignore[call-arg]
    client.lock(b"job", ttl_s="5")  # type: ignore[arg-type]
    client.transact(expect=client.get_many([b"a"]) | {b"b": None})
    async with aclosing(raft.watch()) as watch:
        return await watch.next(1)
"""


@pytest.mark.parametrize("name", ERRORS)
def test_errors_survive_pickling(name):
    kind = ERRORS[name]
    hints = getattr(kind.__init__, "__annotations__", {})
    error = kind(**{name: SAMPLES.get(hint, "text") for name, hint in hints.items() if hint}) if hints else kind("text")
    copy = pickle.loads(pickle.dumps(error))
    assert (type(copy), str(copy), vars(copy)) == (kind, str(error), vars(error))


@pytest.mark.parametrize("kind", [RaftClient, AsyncClient])
def test_clients_survive_pickling(kind):
    client = kind(ClientConfig(cluster_id="raft", endpoints=(), keys=None), timeout_s=7)
    copy = pickle.loads(pickle.dumps(client))
    assert (copy.config, copy.timeout_s) == (client.config, 7)


def test_documented_names_are_exported():
    documented = set(re.findall(r"`(\w+(?:Error|Client))`", PAGES)) - {"TimeoutError"}
    assert documented <= set(raft_zmq.__all__) <= set(dir(raft_zmq))
    assert all(getattr(raft_zmq, name).__name__ == name for name in {*raft_zmq.__all__} - {"ConfigSource"})


def test_clients_differ_only_as_documented():
    blocking, awaited = ({name for name in vars(kind) if name[0] != "_"} for kind in (RaftClient, AsyncClient))
    listed = re.findall(r"`(\w+)`", PAGES.partition("Only `RaftClient` has")[2].partition(".\n")[0])
    documented = set(re.findall(r"### \w+Client\.(\w+)", (ROOT / "docs/reference/python-api.md").read_text("utf-8")))
    assert (blocking ^ awaited) & documented == set(listed)
    for name in (*awaited, "__init__"):
        first, second = (inspect.signature(getattr(kind, name)).parameters for kind in (RaftClient, AsyncClient))
        assert first == second, name


def test_own_operation_can_have_any_amount(node, connect):
    class Deposit(msgspec.Struct):
        amount: float

    class Accounts:
        def apply(self, operation: bytes) -> bytes:
            return msgspec.msgpack.encode(Outcome(operation == msgspec.msgpack.encode(Deposit(1.5))))

    Leader(node, replica=Replica(Accounts()))
    assert connect(node).write(Deposit(1.5)) is True


def test_every_request_accepts_a_timeout(nodes, connect):
    client: RaftClient = connect(nodes[0])
    Leader(nodes[0])
    address = client.find_leader(timeout_s=5)
    assert client.address_of("a", timeout_s=0.5) == address
    assert client.log(address, timeout_s=5) == []
    for request in (
        lambda: client.snapshot(address, timeout_s=5),
        lambda: client.transfer("a", timeout_s=5),
        lambda: client.change_members(remove=["a"], timeout_s=5),
        lambda: client.fault(address, "delay", ["b"], 0.5, 0.1, timeout_s=5),
    ):
        with pytest.raises(errors.RejectedError, match="a fake leader"):
            request()


def test_embedded_node_declares_all_settings():
    assert set(NodeSettings.__annotations__) == set(Settings.__struct_fields__)


@pytest.mark.slow
def test_mypy_accepts_correct_calls_and_rejects_mistakes(tmp_path):
    (tmp_path / "program.py").write_text(PROGRAM)
    command = [sys.executable, "-m", "mypy", "--strict", f"--cache-dir={tmp_path}", tmp_path / "program.py"]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout
