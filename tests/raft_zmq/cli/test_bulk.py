"""raftctl with many keys: deleting a prefix, and importing the output of a scan."""

import io
import json
import re
import sys
import tracemalloc

import pytest
from hypothesis import given
from hypothesis import strategies as st

from raft_zmq.cli import saved_pairs
from raft_zmq.cli.ctl import raftctl
from raft_zmq.cli.escapes import one_line
from raft_zmq.cli.saved_pairs import SavedPairs
from raft_zmq.client.engine import Engine
from raft_zmq.wire.client_messages import Rejected, Write
from raft_zmq.wire.commands import VALUE_BYTES_MAX, ClaimLock, Get, Put, PutWhileHeld
from tests.raft_zmq.client.fake_nodes import Leader
from tests.raft_zmq.state_machine.applied_log import AppliedLog

ITEMS = [{"key": 'a"}', "value": "{\\\n["}, {"key": "ñ", "value": ""}]
PAIRS = [(b'a"}', b"{\\\n["), ("ñ".encode(), b"")]
GOOD = '{"key":"a","value":"1"}'


@pytest.fixture
def log():
    return AppliedLog()


@pytest.fixture
def leader(node, log):
    return Leader(node, replica=log.replica)


@pytest.fixture
def run(leader, client_yaml, run_command):
    return lambda *arguments: run_command(raftctl, "--config", client_yaml, *arguments)


@pytest.fixture
def load(run, tmp_path):
    def run_import(text):
        (tmp_path / "saved.json").write_bytes(text if isinstance(text, bytes) else text.encode())
        return run("import", str(tmp_path / "saved.json"))

    return run_import


def numbered(count):
    return json.dumps([{"key": f"{number:06}", "value": "v" * 100} for number in range(count)])


def test_delete_takes_a_prefix_or_everything(run, log):
    for key in ("a/1", "a/2", "b", "c"):
        run("put", key, "")
    assert run("delete", "--prefix", "a/") == (0, "deleted 2\n", "")
    printed = json.loads(run("delete", "b", "--prefix", "--json")[1])
    assert printed == {"deleted": 1, "revision": log.replica.last_applied - 1}  # the last entry closes the session
    assert run("delete", "--all") == (0, "deleted 1\n", "")


@pytest.mark.parametrize("arguments", [["--prefix", ""], ["--prefix"], ["--all", "a"], ["--all", "--prefix", ""], []])
def test_delete_refuses_what_may_be_a_mistake(run, arguments):
    run("put", "a", "1")
    assert run("delete", *arguments)[0] == 2
    assert run("scan")[1] == "a\t1\n"


def test_import_restores_a_scan_exactly(run, load, log):
    pairs = {b"\xff": bytes(range(256)), b"\\xff": b"\\xff", **dict(PAIRS), **{b"%d" % n: b"" for n in range(1001)}}
    for pair in pairs.items():
        log.write(Put(*pair))
    saved = run("--json", "scan")[1]
    run("delete", "--all")
    assert run("--json", "scan")[1] == "[]\n"

    assert load(saved) == (0, "imported 1005\n", "")
    assert {key: log.query(Get(key)) for key in pairs} == pairs
    assert len(log.replica.store) == len(pairs)


def test_a_key_does_not_escape_its_lock_through_an_import(run, load, log):
    log.write(PutWhileHeld(b"worker", b"", b"job", log.add(ClaimLock(b"job", b"owner", 1000)).output))
    saved = run("--json", "scan")[1]
    run("delete", "worker")

    assert json.loads(saved) == [{"key": "worker", "value": "", "lock": "job"}]
    assert load(saved) == (0, "imported 0, skipped 1 that belonged to a lock\n", "")
    assert run("scan")[1] == ""


@pytest.mark.parametrize(
    "text",
    [
        json.dumps(ITEMS),
        "\ufeff" + json.dumps(ITEMS, indent=2, ensure_ascii=False).replace("\n", "\r\n"),
        "\n\n".join(map(json.dumps, ITEMS)),
        f"{json.dumps(ITEMS[:1])}\n[]\n{json.dumps(ITEMS[1:])}\n",
    ],
    ids=["compact", "edited", "lines", "concatenated"],
)
def test_formatting_and_the_size_of_reads_do_not_matter(text, monkeypatch):
    for read_bytes in range(4, 40):
        monkeypatch.setattr(saved_pairs, "_READ_BYTES", read_bytes)
        assert [pair[:2] for pair in SavedPairs(io.BytesIO(text.encode()))] == PAIRS


@pytest.mark.parametrize(
    ("rest", "problem"),
    [
        ('{"key":"b"}]', "missing required field `value`"),
        ('{"key":"b","value":2}]', "Expected `str`, got `int`"),
        ('{"key":"b","value":{}}]', "expected a whole object"),
        ('{"key":"","value":""}]', "key: expected at least 1 byte"),
        ('{"key":"b","value":"","value_base64":"?"}]', "Invalid base64"),
        ('{"key":"new/\\\\xff","key_base64":"/w==","value":""}]', "key and key_base64 differ"),
        ('{"key":"b","value":"edited","value_base64":"/w=="}]', "value and value_base64 differ"),
        ('{"revision":1,"key":"b","value":""}]', "unknown field `revision`"),
        ('{"key":"b","val', "expected a whole object"),
        ("b\t2", "found 'b\\t2'"),
        ("", "it is incomplete"),
        ("[]", "it is incomplete"),  # a scan that failed, and then a whole one
    ],
)
def test_bad_input_names_its_place_and_what_was_written(run, load, rest, problem):
    code, out, err = load(f"[\n{GOOD},\n{rest}")

    assert (code, out, err.count("\n")) == (2, "", 1)
    assert "Cannot read item 2, in line 3" in err
    assert problem in err
    assert "stopped after item 1." in err
    assert run("scan")[1] == "a\t1\n"


@pytest.mark.parametrize("text", ["\\xc3\\xb1\\xff", "ñ\\xff", ""], ids=["scan", "scan of 0.12.0", "empty"])
def test_base64_has_the_data(text):
    item = json.dumps({"key": "k", "value": text, "value_base64": "w7H/"})
    assert [pair.value for pair in SavedPairs(io.BytesIO(item.encode()))] == [b"\xc3\xb1\xff"]


@pytest.mark.parametrize(("data", "problem"), [(b"", "empty"), (f"[{GOOD}]".encode("utf-16"), "in UTF-8")])
def test_input_of_another_kind_imports_nothing(load, data, problem):
    code, _, err = load(data)
    assert (code, problem in err, "before its first item" in err) == (2, True, True)


def test_large_values_get_transactions_of_their_own(load):
    sizes = (1, VALUE_BYTES_MAX, VALUE_BYTES_MAX, VALUE_BYTES_MAX + 1)
    code, _, err = load(json.dumps([{"key": "k", "value": "v" * size} for size in sizes]))
    assert (code, "value: expected at most" in err, "after item 3." in err) == (2, True, True)


def test_a_rejected_batch_says_how_far_the_import_got(load, leader):
    def respond(request):
        is_full = len(leader.replica.store) >= 1000
        return Rejected(request.request_id, "memory_full", "No room.") if is_full else leader.respond(request)

    leader.responders[Write] = respond
    assert load(numbered(2500)) == (1, "", "raftctl: memory full: No room. The import stopped after item 1000.\n")


@pytest.fixture
def interrupt_at_keys(leader, monkeypatch):
    """Press Ctrl-C while the client waits for a response, once the store has this many keys."""
    turn = Engine.turn

    def arm(count):
        def interrupt_once(engine, timeout_s):
            if len(leader.replica.store) != count:
                return turn(engine, timeout_s)
            monkeypatch.setattr(Engine, "turn", turn)
            raise KeyboardInterrupt

        monkeypatch.setattr(Engine, "turn", interrupt_once)

    return arm


def test_an_interrupted_import_says_how_far_it_got(load, interrupt_at_keys):
    interrupt_at_keys(2000)
    code, _, error = load(numbered(5000))

    assert code == 130
    assert re.fullmatch(r"raftctl: Interrupted\. The import stopped after item [12]000\. [^\n]+\n", error)


def test_an_interrupted_deletion_says_how_far_it_got(run, load, interrupt_at_keys):
    load(numbered(5000))
    interrupt_at_keys(3000)
    code, _, error = run("delete", "--prefix", "00")

    assert code == 130
    assert re.fullmatch(r"raftctl: Interrupted\. At least [12]000 keys were deleted, [^\n]+\n", error)


@pytest.mark.parametrize("command", ["import", "put k -", "append k -", "cas --absent k -", "init"])
def test_closed_input_is_one_error(run, monkeypatch, command):
    monkeypatch.setattr(sys, "stdin", None)
    monkeypatch.setattr(sys, "__stdin__", None)

    code, _, error = run(*command.split())
    sys.stdin.close()

    assert (code, error.count("\n")) == (2, 1)
    assert "Cannot read standard input, because it is closed" in error


def test_reading_takes_constant_memory(monkeypatch):
    monkeypatch.setattr(saved_pairs, "_READ_BYTES", 4096)
    file = io.BytesIO(numbered(2000).encode())
    tracemalloc.start()
    try:
        assert sum(1 for _ in SavedPairs(file)) == 2000
        assert tracemalloc.get_traced_memory()[1] < 10 * 4096
    finally:
        tracemalloc.stop()


@given(st.text("\\'\"\nñ\0\x85\u2028") | st.text())
def test_text_changes_only_where_it_is_not_printable(text):
    shown = (each if each.isprintable() else each.encode("unicode_escape").decode() for each in text)
    assert one_line(text.encode()) == "".join(shown)


def test_binary_data_is_shown_byte_by_byte():
    assert one_line("añ\n\\".encode() + b"\xff") == r"a\xc3\xb1\n\\\xff"
