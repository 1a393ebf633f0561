"""The key-value store against a plain dict, and against bytes that are no operation."""

import threading

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from raft_zmq.errors import StorageError
from raft_zmq.state_machine import kv
from raft_zmq.state_machine.copy_on_write_dict import CopyOnWriteDict
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.state_machine.records import CHUNK_BYTES
from raft_zmq.wire.commands import (
    VALUE_BYTES_MAX,
    Append,
    CompareAndSwap,
    Delete,
    Get,
    GetMany,
    GetPrefix,
    Increment,
    Operation,
    Outcome,
    Page,
    Put,
    Query,
    Scan,
    Transact,
)
from tests.support.waiting import TIMEOUT_S

encode = msgspec.msgpack.encode

KEYS = st.sampled_from([b"a", b"ab", b"abc", b"b", b"\xff", b"\xff\xff", b"\x00"])
VALUES = st.one_of(st.binary(max_size=4), st.sampled_from([b"0", b"-7", b"9223372036854775807", b"007", b"1_0", b" 1"]))
OPERATIONS = st.one_of(
    st.builds(Put, KEYS, VALUES),
    st.builds(Delete, KEYS),
    st.builds(CompareAndSwap, KEYS, st.none() | VALUES, VALUES),
    st.builds(Append, KEYS, VALUES),
    st.builds(Increment, KEYS, st.integers(-(2**63), 2**63 - 1)),
)


def apply(store: KeyValueStore, *operations: Operation) -> list[Outcome]:
    return [msgspec.msgpack.decode(store.apply(encode(operation)), type=Outcome) for operation in operations]


def ask(store: KeyValueStore, query: Query) -> Outcome:
    return msgspec.msgpack.decode(store.query(encode(query)), type=Outcome)


def pairs(
    store: KeyValueStore, prefix: bytes = b"", limit: int = 1000, after: bytes = b""
) -> list[tuple[bytes, bytes]]:
    output = ask(store, Scan(prefix, limit, after)).output
    assert isinstance(output, list)
    return output


def model_apply(model: dict[bytes, bytes], operation: Operation) -> object:
    """What the operation's docstring says, on a plain dict; "error" where the outcome is one."""
    key = operation.key
    match operation:
        case Put():
            model[key] = operation.value
            return None
        case Delete():
            return model.pop(key, None) is not None
        case CompareAndSwap():
            if model.get(key) != operation.expected:
                return False
            model[key] = operation.value
            return True
        case Append():
            model[key] = model.get(key, b"") + operation.value
            return len(model[key])
        case Increment():
            text = model.get(key, b"0").decode("latin-1")
            plain = text.removeprefix("-")
            if len(text) > 20 or not (plain.isascii() and plain.isdigit()):
                return "error"
            if not -(2**63) <= int(text) + operation.amount < 2**63:
                return "error"
            model[key] = str(int(text) + operation.amount).encode()
            return int(model[key])


@given(st.lists(OPERATIONS, max_size=60))
def test_does_what_a_dict_does(operations):
    store, model = KeyValueStore(), {}
    for operation, outcome in zip(operations, apply(store, *operations), strict=True):
        want = model_apply(model, operation)
        assert ("error" if outcome.error else outcome.output) == want, operation
    assert pairs(store) == sorted(model.items())
    assert len(store) == len(model)
    assert all(ask(store, Get(key)).output == model.get(key) for key in (b"a", b"ab", b"\xff", b"none"))


@given(st.lists(OPERATIONS, max_size=40), st.lists(OPERATIONS, max_size=20))
def test_snapshot_restores_the_state_of_its_call(before, after):
    store, copy = KeyValueStore(), KeyValueStore()
    apply(store, *before)
    frozen = pairs(store)
    chunks = store.snapshot()
    apply(store, *after)
    apply(copy, Put(b"left over", b"x"))
    copy.restore(chunks)
    assert pairs(copy) == frozen
    assert apply(copy, *after) == apply(_copy_of(frozen), *after)
    assert pairs(copy) == pairs(store)


def _copy_of(contents: list[tuple[bytes, bytes]]) -> KeyValueStore:
    store = KeyValueStore()
    apply(store, *(Put(key, value) for key, value in contents))
    return store


@given(st.sets(st.binary(min_size=1, max_size=3), max_size=50), st.binary(max_size=2), st.binary(max_size=3), st.data())
def test_scan_returns_the_pairs_of_a_prefix_sorted(keys, prefix, after, data):
    store = _copy_of([(key, key * 2) for key in keys])
    gone = data.draw(st.sets(st.sampled_from(sorted(keys)))) if keys else set()
    pairs(store)
    apply(store, *(Delete(key) for key in gone))
    want = [(key, key * 2) for key in sorted(keys - gone) if key.startswith(prefix) and key > after]
    limit = data.draw(st.integers(1, 60))
    assert pairs(store, prefix, limit, after) == want[:limit]


BAD_BYTES = [
    b"",
    b"\xff",
    b"\x91",
    b"\x92\xa1\xff\xc4\x00",  # a tag that is no UTF-8
    encode(["Nothing", b"k"]),
    encode(["Put", b"", b"v"]),
    encode(["Put", b"k" * 5000, b"v"]),
    encode(["Put", "text", b"v"]),
    encode(["Put", b"k", b"v", 1]),
    encode(["Increment", b"k", 2**63]),
    encode(Put(b"k", b"v")) + b"\x00",
    b"\x94" + encode("Put") + encode(b"k") + encode(b"v") + b"\x91" * 100_000 + b"\xc0",
]


@pytest.mark.parametrize("bad", BAD_BYTES)
def test_invalid_bytes_return_an_error(bad):
    store = KeyValueStore()
    assert msgspec.msgpack.decode(store.apply(bad), type=Outcome).error
    assert msgspec.msgpack.decode(store.query(bad), type=Outcome).error
    assert pairs(store) == []


def test_a_value_does_not_grow_beyond_its_limit():
    store = _copy_of([(b"k", bytes(VALUE_BYTES_MAX - 1))])
    assert apply(store, Append(b"k", b"1"))[0].output == VALUE_BYTES_MAX
    assert "at most" in (apply(store, Append(b"k", b"1"))[0].error or "")
    assert len(ask(store, Get(b"k")).output) == VALUE_BYTES_MAX


def test_every_operation_accepts_large_values():
    """Older versions accepted them, so they are in logs that nodes apply again."""
    store, large = KeyValueStore(), bytes(VALUE_BYTES_MAX)
    operations = (Put(b"k", large), CompareAndSwap(b"k", large, large[1:]), Append(b"k", b"1"), Increment(b"k", 1))
    *done, incremented = apply(store, *operations)
    assert [outcome.output for outcome in done] == [None, True, VALUE_BYTES_MAX]
    assert "decimal integer" in (incremented.error or "")
    assert pairs(store) == [(b"k", large[1:] + b"1")]


def test_a_scan_of_too_many_bytes_says_so(monkeypatch):
    monkeypatch.setattr(kv, "SCAN_BYTES_MAX", 10)
    store = _copy_of([(b"a", b"1234"), (b"b", b"1234"), (b"c", b"1"), (b"d", b"0123456789")])
    assert len(pairs(store, limit=2)) == 2
    assert pairs(store, after=b"c") == [(b"d", b"0123456789")], "a single pair may be larger"
    assert "smaller limit" in (ask(store, Scan(b"", 3)).error or "")


def test_snapshot_has_chunks_of_64_kib():
    store = _copy_of([(b"%05d" % number, bytes(1000)) for number in range(500)])
    sizes = [len(chunk) for chunk in store.snapshot()]
    assert all(CHUNK_BYTES <= size < CHUNK_BYTES + 4096 for size in sizes[:-1])
    assert sum(sizes) > 500_000


@pytest.mark.parametrize("bad", [b"", b"\xc0", encode([b"k"]), encode([1, 2]), encode({})])
def test_bad_chunk_is_rejected(bad):
    store = _copy_of([(b"k", b"v")])
    with pytest.raises(StorageError, match="chunk 1"):
        store.restore([encode([b"other", b"x"]), bad])


def test_restore_drops_the_old_state_first():
    """a follower that gets a snapshot of a large state would need the memory of two"""
    store = _copy_of([(b"k", b"v")])

    def chunks():
        assert len(store) == 0
        yield encode([b"other", b"x"])

    store.restore(chunks())
    assert pairs(store) == [(b"other", b"x")]


def test_view_can_be_read_during_writes():
    pairs = CopyOnWriteDict()
    for number in range(20_000):
        key = b"%d" % number
        pairs.writable_part(key)[key] = b"before"
    seen: list[tuple[bytes, bytes]] = []
    view = pairs.frozen()
    reader = threading.Thread(target=lambda: seen.extend(view))
    reader.start()
    for number in range(20_000):
        key, older = b"%d" % number, b"%d" % (number - 10)
        pairs.writable_part(key)[key] = b"after"
        pairs.writable_part(older).pop(older, None)
    reader.join(TIMEOUT_S)
    assert len(seen) == 20_000
    assert {value for _, value in seen} == {b"before"}
    assert len(list(pairs)) == 10


@pytest.mark.parametrize(
    ("value", "amount", "output"),
    [
        (b"9223372036854775806", 1, 2**63 - 1),
        (b"9223372036854775807", 1, None),
        (b"-9223372036854775808", 0, -(2**63)),
        (b"-9223372036854775808", -1, None),
        (b"0" * 21, 1, None),
    ],
)
def test_increment_stays_within_64_bits(value, amount, output):
    (outcome,) = apply(_copy_of([(b"k", value)]), Increment(b"k", amount))
    assert (outcome.output, bool(outcome.error)) == (output, output is None)


def test_a_prefix_is_read_in_pages(monkeypatch):
    monkeypatch.setattr(kv, "PAGE_PAIRS_MAX", 2)
    a1, a2, a3 = [(b"a%d" % number, b"v") for number in (1, 2, 3)]
    store = _copy_of([(b"0", b"v"), a1, a2, a3, (b"b", b"v")])

    assert ask(store, GetPrefix(b"a")).output == Page(0, [a1, a2], more=True)
    assert ask(store, GetPrefix(b"a", after=b"a2")).output == Page(0, [a3], more=False)


def test_a_page_ends_at_its_size_limit(monkeypatch):
    monkeypatch.setattr(kv, "SCAN_BYTES_MAX", 10)
    contents = [(b"a", b"1234"), (b"b", b"1234"), (b"c", b"")]
    assert ask(_copy_of(contents), GetPrefix(b"")).output == Page(0, contents[:2], more=True)


def test_get_many_fails_beyond_the_size_of_a_message(monkeypatch):
    monkeypatch.setattr(kv, "COMMAND_BYTES_MAX", 10)
    contents = [(b"a", b"1234"), (b"b", b"1234"), (b"c", b"")]
    store = _copy_of(contents)

    assert ask(store, GetMany((b"a", b"b", b"missing"))).output == Page(0, contents[:2])
    assert "read fewer keys" in ask(store, GetMany((b"a", b"b", b"c"))).error


def test_a_store_without_a_replica_holds_no_lock():
    (outcome,) = apply(KeyValueStore(), Transact(((b"job", 1),), (), ((b"k", b"v"),)))
    assert outcome.output == b"job"


def test_keys_that_are_sorted_in_parts_are_restored_in_order(monkeypatch):
    monkeypatch.setattr(kv, "SORTED_KEYS_MAX", 3)
    contents = [(b"%d" % number, b"v") for number in range(10)]

    copy = KeyValueStore()
    copy.restore(_copy_of(contents).snapshot())

    assert pairs(copy) == contents


def test_a_scan_includes_the_key_that_equals_its_prefix_unless_it_continues_after_it():
    store = _copy_of([(b"a", b"1"), (b"ab", b"2")])
    assert pairs(store, prefix=b"a") == [(b"a", b"1"), (b"ab", b"2")]
    assert pairs(store, prefix=b"a", after=b"a") == [(b"ab", b"2")]


def test_an_error_is_short_because_the_session_stores_it():
    outcome = msgspec.msgpack.decode(KeyValueStore().apply(encode(["x" * 10_000])), type=Outcome)
    assert len(outcome.error) == kv.ERROR_CHARACTERS_MAX
