"""Loading a custom state machine, its snapshots, and what its mistakes lead to."""

import sys

import msgspec
import pytest

from raft_zmq.errors import SettingsError, StorageError
from raft_zmq.state_machine import loading, struct_machine
from raft_zmq.state_machine.errors import QUOTED_CHARACTERS_MAX, ApplyError, SnapshotError
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.state_machine.replica import Replica
from raft_zmq.state_machine.struct_machine import StructMachine
from raft_zmq.wire.commands import EXCEPTION_MARK
from tests.raft_zmq.state_machine.applied_log import AppliedLog
from tests.raft_zmq.state_machine.extended_stores import Subclass, Wrapper

MACHINE_FILE = """
from neighbor_of_machine import START
from raft_zmq.state_machine.struct_machine import StructMachine

class Machine(StructMachine):
    count: int = START

    def apply(self, operation):
        return b""
"""


class Notes(StructMachine):
    text: str = ""

    def apply(self, operation):
        self.text += operation.decode()
        return bytearray(b"noted")


class Raises(Notes):
    def apply(self, operation):
        raise {b"memory": MemoryError, b"surrogate": ValueError}.get(operation, KeyError)("\ud800" + "x" * 1000)


@pytest.fixture
def own_imports(monkeypatch):
    monkeypatch.setattr(sys, "path", [*sys.path])
    before = set(sys.modules)
    yield
    for name in sys.modules.keys() - before:
        del sys.modules[name]


def test_the_default_is_the_key_value_store():
    assert type(loading.new_machine("")) is KeyValueStore


def test_a_class_is_loaded_from_a_module():
    assert type(loading.new_machine(f"{Wrapper.__module__}:Wrapper")) is Wrapper


@pytest.mark.parametrize(
    ("stem", "module"), [("ledger", "ledger"), ("pytest", "_state_machine_pytest"), ("this", "_state_machine_this")]
)
def test_a_file_imports_its_neighbors_and_hides_no_other_module(own_imports, tmp_path, stem, module):
    folder = tmp_path / "with:colon"
    folder.mkdir()
    (folder / "neighbor_of_machine.py").write_text("START = 7")
    (folder / f"{stem}.py").write_text(MACHINE_FILE)

    machine = loading.new_machine(f"{folder}/{stem}.py:Machine")

    assert (machine.count, type(machine).__module__) == (7, module)
    assert sys.modules[module].Machine is type(machine)


@pytest.mark.parametrize("setting", ["Counter", ":Counter", "counter.py:", "counter.py:a b"])
def test_a_setting_needs_a_place_and_a_class(setting):
    with pytest.raises(SettingsError, match=r"expected FILE\.py:CLASS"):
        loading.new_machine(setting)


def test_a_class_in_place_of_an_object_is_explained():
    with pytest.raises(SettingsError, match=r"Write Notes\(\)"):
        loading.checked(Notes)


def test_only_the_path_of_a_file_is_made_absolute(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert loading.absolute("a:b/counter.py:Counter") == f"{tmp_path.resolve()}/a:b/counter.py:Counter"
    assert loading.absolute("package.counter:Counter") == "package.counter:Counter"


@pytest.mark.parametrize(("machine", "has_keys"), [(Subclass, True), (Wrapper, True), (Notes, False)])
def test_a_machine_has_keys_if_it_is_built_on_the_store(machine, has_keys):
    assert Replica(machine()).has_keys is has_keys


def test_a_subclass_with_its_own_apply_gets_unknown_operations():
    log = AppliedLog(replica=Replica(Subclass()))
    assert "expected an encoded operation" in log.write(["Purge", b"prefix"]).error


def test_the_fields_of_a_struct_machine_are_its_query_and_its_snapshot():
    text = "x" * (2 * struct_machine.CHUNK_BYTES)
    chunks = list(Notes(text).snapshot())

    restored = Notes("replaced")
    restored.restore(chunks)

    assert [len(chunk) for chunk in chunks[:-1]] == [struct_machine.CHUNK_BYTES] * 2
    assert msgspec.json.decode(restored.query(b"")) == {"text": text}


@pytest.mark.parametrize(("text", "reason"), [(7, "Expected `str`"), (object(), "unsupported")])
def test_a_snapshot_that_could_not_be_restored_is_not_taken(text, reason):
    with pytest.raises(SnapshotError, match=f"snapshot of Notes: .*{reason}"):
        Notes(text).snapshot()


def test_the_snapshot_of_another_machine_is_rejected():
    with pytest.raises(StorageError, match="does not match the fields of Notes"):
        Notes().restore([msgspec.msgpack.encode({"text": 7})])


def test_an_outcome_may_be_a_bytearray():
    log = AppliedLog(replica=Replica(Notes()))
    outcome = log.apply(log.command(b"text"))
    assert (type(outcome), outcome) == (bytes, b"noted")


def test_any_exception_gives_a_short_outcome():
    log = AppliedLog(replica=Replica(Raises(), survives_errors=True))
    outcome = log.apply(log.command(b"surrogate"))

    assert outcome.startswith(EXCEPTION_MARK + b"ValueError: ?x")
    assert len(outcome) == len(EXCEPTION_MARK) + QUOTED_CHARACTERS_MAX


def test_a_memory_error_stops_the_node_in_any_case():
    """Other nodes may have enough memory, and would get another outcome."""
    log = AppliedLog(replica=Replica(Raises(), survives_errors=True))
    with pytest.raises(ApplyError, match="MemoryError"):
        log.apply(log.command(b"memory"))


@pytest.mark.parametrize(("size_bytes", "end"), [(QUOTED_CHARACTERS_MAX, "'"), (QUOTED_CHARACTERS_MAX + 1, "'…")])
def test_an_error_quotes_the_start_of_the_operation_and_names_the_failing_file(size_bytes, end):
    log = AppliedLog(replica=Replica(Raises()))
    with pytest.raises(ApplyError, match=rf"b'o{{{QUOTED_CHARACTERS_MAX}}}{end}: KeyError.*test_custom_machines\.py"):
        log.apply(log.command(b"o" * size_bytes))
