"""Programs written for earlier releases work, and are warned once about each old name."""

import subprocess
import sys
import warnings
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from importlib import import_module
from typing import Any

import msgspec
import pytest

from client.cli import client as client_command
from raft_zmq import old_names
from raft_zmq.cli.ctl import raftctl
from raft_zmq.cli.node import run as raft_node
from raft_zmq.client import config
from raft_zmq.client.calls import Call
from raft_zmq.client.client import RaftClient, open_engine
from raft_zmq.client.session import opening
from raft_zmq.core.messages import Entry, EntryKind
from raft_zmq.errors import RejectedError
from raft_zmq.keys import key_folder
from raft_zmq.keys.pairs import Role
from raft_zmq.old_modules import MOVED, MOVED_MODULES
from raft_zmq.old_names import RETIRED_SETTINGS
from raft_zmq.settings import load
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.state_machine.replica import Replica
from raft_zmq.wire.client_messages import NodeStatus, Status
from raft_zmq.wire.commands import Get, Increment, OpenSession, Outcome, Put, SessionCommand
from tests.lone_node import lone_node
from tests.unit.client_fakes import Leader
from tests.unit.client_fakes import config as client_config

pytestmark = pytest.mark.filterwarnings("default::FutureWarning")
encode = msgspec.msgpack.encode


@pytest.fixture(autouse=True)
def new_process() -> Iterator[None]:
    """Forget the warnings of other tests."""
    old_names.warn.cache_clear()
    yield
    old_names.warn.cache_clear()


def warns_once(use: Callable[[], Any], message: str) -> Any:
    """Use an old name twice, and return the result. Only the first use warns."""
    with pytest.warns(FutureWarning, match=message) as warned:
        result = use()
    assert len(warned) == 1
    use()
    return result


def test_each_old_name_is_the_new_one():
    assert {old.partition(".")[0] for old in MOVED} == {"raft_zmq", "raftlab"}

    for old, new in MOVED.items():
        found = warns_once(partial(attribute, old), f"Use {new}")
        assert found is attribute(new), old


def attribute(path: str) -> Any:
    module, _, name = path.rpartition(".")
    return getattr(import_module(module), name)


def test_each_moved_module_has_its_old_name():
    assert {old.partition(".")[0] for old in MOVED_MODULES} == {"client", "raft_zmq", "raftlab"}
    in_moved_packages = {
        "raftlab.server.layout": "raftlab.foreign.description.node_commands",
        "raftlab.questions.sheet": "raftlab.playground.sheet",
    }

    for old, new in (MOVED_MODULES | in_moved_packages).items():
        module = import_module(new)
        spec = module.__spec__
        sys.modules.pop(old, None)
        with pytest.warns(FutureWarning) as warned:
            assert import_module(old) is module
        assert str(warned[-1].message) == f"{old} is deprecated. Use {new}."
        assert module.__spec__ is spec, old


def test_session_can_be_opened_with_a_nonce():
    assert opening(b"n") == encode(OpenSession(b"n"))
    assert opening() != opening()


def test_own_operation_can_have_any_amount(node, connect):
    class Deposit(msgspec.Struct):
        amount: float

    class Accounts:
        def apply(self, operation: bytes) -> bytes:
            return encode(Outcome(operation == encode(Deposit(1.5))))

    Leader(node, replica=Replica(Accounts()))
    assert connect(node).write(Deposit(1.5)) is True


def test_old_error_is_the_new_one():
    assert import_module("raft_zmq.client.errors").RefusedError is RejectedError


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
        with pytest.raises(RejectedError, match="a fake leader"):
            request()


def test_ask_node_returns_bytes(node, connect):
    client = connect(node)
    Leader(node)
    response = warns_once(lambda: client.ask_node(Status, node.address, timeout_s=5), "Use RaftClient.ask")
    assert msgspec.msgpack.decode(response, type=NodeStatus).node_id == "a"


def test_engine_accepts_lanes(node):
    Leader(node)
    engine = warns_once(lambda: open_engine(client_config(node)), "raft_zmq.client.engine.Engine")
    ended: list[Call] = []
    engine.read(encode(Get(b"k")), 5.0, ended.append, 3)
    engine.write(encode(OpenSession(b"n")), 5.0, ended.append, lane=7)
    while len(ended) < 2:
        engine.turn()
    assert [call.error for call in ended] == [None, None]
    assert "leader in term 1" in warns_once(lambda: engine.belief, "Use Engine.view").account()
    engine.close()


class Counters:
    """A state machine as earlier releases defined it."""

    def __init__(self) -> None:
        self.applied: list[bytes] = []

    def apply(self, operations: Sequence[bytes]) -> list[bytes]:
        self.applied += operations
        return [b"%d" % len(operations) for _ in operations]


class OtherCounters(Counters):
    def apply(self, commands: list[bytes]) -> list[bytes]:  # only its type shows the list
        return super().apply(commands)


@pytest.mark.parametrize("kind", [Counters, OtherCounters])
def test_state_machine_can_apply_lists(kind):
    machine = kind()
    replica = warns_once(lambda: Replica(machine), r"apply\(self, operation: bytes\) -> bytes")
    opened = replica.apply([Entry(1, 1, EntryKind.COMMAND, encode(OpenSession(b"n")))])[0]
    session = msgspec.msgpack.decode(opened, type=Outcome).output
    commands = [encode(SessionCommand(session, number, 0, b"operation %d" % number)) for number in (1, 2)]
    entries = [Entry(index, 1, EntryKind.COMMAND, command) for index, command in enumerate(commands, start=2)]
    assert replica.apply(entries) == [b"1", b"1"]
    assert machine.applied == [b"operation 1", b"operation 2"]


def test_key_value_store_applies_a_list():
    store = KeyValueStore()
    operations = [encode(Put(b"k", b"1")), encode(Increment(b"k", 2))]
    outcomes = warns_once(lambda: store.apply(operations), "once per operation")
    assert [msgspec.msgpack.decode(outcome, type=Outcome).output for outcome in outcomes] == [None, 3]


def test_retired_settings_have_no_effect(tmp_path):
    """As flags, variables, and lines of the settings file."""
    assert len(RETIRED_SETTINGS) == 19
    names = sorted(RETIRED_SETTINGS)
    file = tmp_path / "node.yaml"
    file.write_text("".join(f"{name}: 7\n" for name in names[:6]))
    settings = lone_node(tmp_path)
    variables = {f"RAFT_{name.upper()}": "7" for name in names[6:12]}
    flags = {**settings, **dict.fromkeys(names[12:], "7")}
    loaded = warns_once(lambda: load(flags, variables, file), f"any effect: {', '.join(names)}. Remove them")
    assert loaded == load(settings, {})


def test_retired_settings_are_options(tmp_path, run_command):
    old = [f"--{name.replace('_', '-')}=true" for name in sorted(RETIRED_SETTINGS)]
    own = [f"--{name.replace('_', '-')}={value}" for name, value in lone_node(tmp_path).items()]
    code, out, err = run_command(raft_node, "--check-config", *own, *old)
    assert (code, out, err.count("\n")) == (0, "The settings are valid.\n", 1)
    assert "pre-vote" not in run_command(raft_node, "--help")[1]


def test_node_that_joins_needs_no_members(tmp_path):
    """Earlier releases had the setting `join` for nodes that wait for `raftctl members add`."""
    settings = {**lone_node(tmp_path), "members": "", "join": True}
    with pytest.warns(FutureWarning, match="join"):
        assert load(settings, {}).core_config("disk").initial_members == ()


def test_client_configuration_can_name_a_keys_folder(tmp_path):
    key_folder.generate(tmp_path / "keys", {"lab": Role.ADMIN})
    file = tmp_path / "client.yaml"
    file.write_text("endpoints: ['h:1']\nkeys_dir: keys\nclient_name: lab\n")
    loaded = warns_once(lambda: config.load(file), "raftctl keys client")
    assert loaded.keys == key_folder.load_client_keys(tmp_path / "keys", "lab")


@pytest.mark.parametrize(
    ("command", "arguments"),
    [
        (raftctl, ("keys", "generate", "--dir", "DIR/keys", "--nodes", "n1,n2", "--client", "lab=admin")),
        (client_command, ("run", "--log-format", "json", "--config", "DIR/none.yaml")),
        (client_command, ("follow", "DIR/none", "--port", "nonsense", "--help")),
        (client_command, ("bench", "--connections", "2", "--verbose", "--config", "DIR/none.yaml")),
    ],
)
def test_retired_options_are_accepted(command, arguments, run_command, tmp_path):
    _, _, err = run_command(command, *(argument.replace("DIR", str(tmp_path)) for argument in arguments))
    assert "No such option" not in err


@pytest.mark.parametrize(
    ("name", "instead"),
    [("add", "shop: {role: read-write}"), ("list", "clients.yaml"), ("revoke", "none")],
)
def test_removed_command_names_the_new_way(run_command, name, instead):
    code, out, err = run_command(raftctl, "keys", name, "--dir", "keys", "client.lab", "--step", "prepare")
    assert (code, out, err.count("\n"), instead in err) == (2, "", 1, True)


def test_unknown_names_are_errors():
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        with pytest.raises(AttributeError, match="no attribute 'nonsense'"):
            import_module("raft_zmq.local").nonsense  # noqa: B018


def test_old_names_need_no_finder_for_other_packages():
    program = """
import sys
finders = [*sys.meta_path]
import client, raft_zmq, raftlab
assert sys.meta_path == finders
sys.path_importer_cache.clear()
import raftlab.questions.situations as old, raftlab.playground.situations as new
assert old is new
from raft_zmq.core.sending import active
"""
    subprocess.run([sys.executable, "-c", program], check=True, timeout=60)


def test_star_import_includes_old_names():
    imported: dict[str, Any] = {}
    with pytest.warns(FutureWarning, match="Use raft_zmq.client.calls.CallState"):
        exec("from raft_zmq.client.calls import *", imported)
    assert imported["State"] is imported["CallState"]
