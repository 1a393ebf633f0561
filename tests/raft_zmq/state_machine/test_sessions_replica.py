"""Client sessions (thesis 6.3): each command once, ended alike on every node."""

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from raft_zmq.core.messages import Entry, EntryKind
from raft_zmq.errors import StorageError
from raft_zmq.state_machine import sessions
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.state_machine.replica import SESSION_EXPIRED, Replica, chain
from raft_zmq.state_machine.sessions import id_of
from raft_zmq.state_machine.snapshot_format import CHUNK_BYTES, SNAPSHOT_FORMAT
from raft_zmq.wire.commands import AdvanceClock, Append, Command, Get, Increment, OpenSession, Outcome, SessionCommand

encode = msgspec.msgpack.encode


def decode(outcome: bytes | None) -> Outcome:
    return msgspec.msgpack.decode(outcome, type=Outcome)


class Log:
    """Makes the entries of a log, one for each command, and applies them to a replica one at a time."""

    def __init__(self) -> None:
        self.replica = Replica(KeyValueStore())
        self.entries: list[Entry] = []

    def add(self, command: Command | bytes, kind: EntryKind = EntryKind.COMMAND) -> bytes | None:
        data = command if isinstance(command, bytes) else encode(command)
        self.entries.append(Entry(len(self.entries) + 1, 1 + len(self.entries) // 10, kind, data))
        return self.replica.apply(self.entries[-1:])[0]

    def open(self, nonce: bytes = b"nonce") -> int:
        session_id = decode(self.add(OpenSession(nonce))).output
        assert isinstance(session_id, int)
        return session_id

    def increment(self, session_id: int, number: int, acknowledged: int = 0) -> bytes | None:
        return self.add(SessionCommand(session_id, number, acknowledged, encode(Increment(b"counter", 1))))

    def counter(self) -> bytes | None:
        return decode(self.replica.machine.query(encode(Get(b"counter")))).output


@pytest.fixture
def log() -> Log:
    return Log()


def test_a_sessions_id_cannot_be_guessed(log):
    """It depends on the nonce, which other clients do not know, and on the entry's place; equal logs give equal ids."""
    other = Log()
    other.add(b"", EntryKind.NOOP)
    ids = [log.open(b"one"), log.open(b"two"), other.open(b"one")]
    assert len(set(ids)) == 3
    assert all(2**40 < session_id < 2**63 for session_id in ids), "small ones could be tried one after the other"
    again = Log()
    assert [again.open(b"one"), again.open(b"two")] == ids[:2]


def test_two_sessions_never_share_an_id(log, monkeypatch):
    monkeypatch.setattr(sessions, "id_of", lambda nonce, index: 7)
    assert log.open(b"one") == 7
    assert "another's" in decode(log.add(OpenSession(b"two"))).error


@pytest.mark.parametrize("nonce", [b"", b"n" * 65])
def test_an_unfit_nonce_opens_nothing(log, nonce):
    assert "nonce" in decode(log.add(OpenSession(nonce))).error
    assert log.replica.sessions == 0


def test_no_more_sessions_than_the_limit(log, monkeypatch):
    monkeypatch.setattr(sessions, "SESSIONS_MAX", 2)
    first = log.open(b"1")
    log.open(b"2")
    assert "fewer than 2" in decode(log.add(OpenSession(b"3"))).error
    assert log.open(b"1") == first, "a repeated opening needs no room"


def test_repeated_command_is_applied_once(log):
    session_id = log.open()
    outcomes = {log.increment(session_id, 1) for _ in range(3)}
    assert [decode(outcome).output for outcome in outcomes] == [1]
    assert log.counter() == b"1"


def test_a_session_with_too_many_unacknowledged_responses_ends(log, monkeypatch):
    monkeypatch.setattr("raft_zmq.state_machine.replica.OUTCOMES_MAX", 3)
    session_id = log.open()
    assert all(log.increment(session_id, number) for number in (1, 2, 3))
    assert decode(log.increment(session_id, 4, acknowledged=1)).output == 4
    assert log.increment(session_id, 5, acknowledged=1) == SESSION_EXPIRED
    assert log.increment(session_id, 4) == SESSION_EXPIRED
    assert log.counter() == b"4"


def test_checkpoints_stand_at_powers_of_two_and_around_a_change_of_term(log):
    digest = 0
    wanted = []
    for index in range(1, 20):
        log.add(b"", EntryKind.NOOP)
        digest = chain(digest, log.entries[-1])
        if index in (1, 2, 4, 8, 10, 11, 16):
            wanted.append((index, log.entries[-1].term, f"{digest:016x}"))
    assert [(point.index, point.entry_term, point.digest) for point in log.replica.checkpoints] == wanted


def test_checkpoints_of_a_long_term_are_the_same_after_a_restore():
    entries = [Entry(index, 1, EntryKind.NOOP, b"") for index in range(1, 8193)]
    straight = Replica(KeyValueStore())
    straight.apply(entries[:4100])
    restored = Replica(KeyValueStore())
    restored.restore(straight.snapshot())

    straight.apply(entries[4100:])
    restored.apply(entries[4100:])
    assert [point.index for point in restored.checkpoints] == list(range(4608, 8193, 512))
    assert restored.checkpoints == straight.checkpoints[-8:]


def test_a_digest_depends_on_everything_in_an_entry():
    entry = Entry(5, 2, EntryKind.COMMAND, b"data")
    others = [
        msgspec.structs.replace(entry, **change)
        for change in ({"index": 6}, {"term": 3}, {"kind": EntryKind.NOOP}, {"data": b"datA"})
    ]
    digests = {chain(0, entry), chain(1, entry), *(chain(0, other) for other in others)}
    assert len(digests) == 6


def contents(replica: Replica) -> list[bytes]:
    return list(replica.snapshot())


# The first two are opened first, the third may come next, none has the id 9. Few numbers, so that they meet often.
SESSION_IDS = [id_of(b"1", 1), id_of(b"2", 2), id_of(b"3", 3), 9]
COMMANDS = st.one_of(
    st.builds(
        SessionCommand,
        session_id=st.sampled_from(SESSION_IDS),
        number=st.integers(1, 6),
        acknowledged=st.integers(0, 6),
        operation=st.sampled_from([encode(Increment(b"n", 1)), encode(Append(b"log", b"x")), b"\xff"]),
    ),
    st.builds(OpenSession, st.sampled_from([b"1", b"2", b"3"])),
    st.builds(AdvanceClock, cluster_time_ms=st.integers(0, 50), session_ttl_ms=st.integers(10, 20)),
    st.just(b"\xff"),
)


@st.composite
def logs(draw) -> list[Entry]:
    commands = [OpenSession(b"1"), OpenSession(b"2"), *draw(st.lists(COMMANDS, max_size=40))]
    datas = [command if isinstance(command, bytes) else encode(command) for command in commands]
    return [Entry(index, 1, EntryKind.COMMAND, data) for index, data in enumerate(datas, start=1)]


class SessionModel:
    """The rules of thesis 6.3 in their plainest form: everything remembered, one command at a time."""

    def __init__(self) -> None:
        self.time, self.live, self.counts = 0, {}, {}

    def apply(self, entry: Entry) -> object:
        try:
            command = msgspec.msgpack.decode(entry.data, type=Command)
        except msgspec.DecodeError:
            return "error"
        if isinstance(command, AdvanceClock):
            self.time = max(self.time, command.cluster_time_ms)
            self.live = {
                name: session
                for name, session in self.live.items()
                if self.time - session["used"] <= command.session_ttl_ms
            }
            return None
        if isinstance(command, OpenSession):
            for name, session in self.live.items():
                if session["nonce"] == command.nonce:
                    session["used"] = self.time
                    return name
            session_id = id_of(command.nonce, entry.index)
            self.live[session_id] = {"nonce": command.nonce, "used": self.time, "done": {}, "acknowledged": 0}
            return session_id
        return self.once(command)

    def once(self, command: SessionCommand) -> object:
        session = self.live.get(command.session_id)
        if session is None:
            return "expired"
        session["used"] = self.time
        session["acknowledged"] = max(session["acknowledged"], command.acknowledged)
        if command.number <= session["acknowledged"]:
            return "error"
        if command.number not in session["done"]:
            self.counts[command.operation] = self.counts.get(command.operation, 0) + 1
            outcome = "error" if command.operation == b"\xff" else self.counts[command.operation]
            session["done"][command.number] = outcome
        return session["done"][command.number]


def readable(outcome: bytes | None) -> object:
    if outcome == SESSION_EXPIRED:
        return "expired"
    decoded = decode(outcome)
    return "error" if decoded.error else decoded.output


@given(logs())
def test_commands_take_effect_once_as_in_the_model(entries):
    model = SessionModel()
    results = Replica(KeyValueStore()).apply(entries)
    assert [readable(result) for result in results] == [model.apply(entry) for entry in entries]


@given(logs(), st.integers(0, 42))
def test_a_snapshot_in_the_middle_changes_nothing(entries, cut):
    straight, before, after = (Replica(KeyValueStore()) for _ in range(3))
    want = straight.apply(entries)
    before.apply(entries[:cut])
    then = contents(before)
    snapshot = before.snapshot()
    before.apply(entries[cut:])
    chunks = list(snapshot)
    assert chunks == then, "it must not follow"
    after.restore(chunks)
    assert after.last_applied == len(entries[:cut])
    assert after.apply(entries[cut:]) == want[cut:]
    assert contents(after) == contents(before) == contents(straight)
    assert (after.digest, after.last_applied, after.last_applied_term) == (
        straight.digest,
        straight.last_applied,
        straight.last_applied_term,
    )


def test_many_sessions_are_restored_from_several_chunks(log):
    for number in range(3000):
        session_id = log.open(b"%d" % number)
        log.increment(session_id, 1)
    chunks = contents(log.replica)
    assert len(chunks) == 1 + 4 + 1
    assert max(map(len, chunks)) < 2 * CHUNK_BYTES
    copy = Replica(KeyValueStore())
    copy.restore(chunks)
    assert copy.sessions == 3000
    assert contents(copy) == chunks


@pytest.mark.parametrize("depth", [1, 100_000], ids=str)
@pytest.mark.parametrize("part", ["command", "operation"])
def test_additional_field_of_a_command_is_an_error(log, part, depth):
    """All nodes must agree on that, and how deep a decoder can follow the field depends on the version of Python."""
    operation = encode(Increment(b"counter", 1))
    if part == "operation":
        operation = with_field(operation, depth)
    command = encode(SessionCommand(log.open(), 1, 0, operation))
    outcome = log.add(with_field(command, depth) if part == "command" else command)
    assert f"expected an encoded {part}" in (decode(outcome).error or "")


def with_field(message: bytes, depth: int) -> bytes:
    """Add a field with nested arrays to an encoded array."""
    return bytes([message[0] + 1]) + message[1:] + b"\x91" * depth + b"\x01"


def test_snapshot_can_contain_entries_to_apply(log):
    """A copy of a node without a leader: the state after the last entry of its log."""
    log.open()
    applied = list(log.replica.snapshot())
    later = [Entry(index, 1, EntryKind.NOOP, b"x" * CHUNK_BYTES) for index in (2, 3)]
    copy, whole = Replica(KeyValueStore()), Replica(KeyValueStore())
    copy.restore(log.replica.snapshot(later))
    whole.restore(applied)
    whole.apply(later)
    assert contents(copy) == contents(whole)


def test_bad_snapshot_is_rejected(log):
    log.increment(log.open(), 1)
    good = contents(log.replica)
    copy = Replica(KeyValueStore())
    copy.restore(good)
    header = msgspec.msgpack.decode(good[0])
    for bad in (
        [],
        [b"\xff"],
        good[:1],
        [good[0], b"\x90"],
        [*good[:2], b"\xff"],
        [encode([*header[:6], 1]), good[1]],  # an entry is missing
        [encode([*header[:7], 1]), good[1]],  # a claim is missing
        [encode([SNAPSHOT_FORMAT + 1, *header[1:]]), *good[1:]],
        [encode([*header[:6], 1]), good[1], encode([Entry(99, 1, EntryKind.NOOP, b"")]), *good[2:]],
    ):
        with pytest.raises(StorageError, match="snapshot"):
            copy.restore(bad)


def test_session_ids_and_digests_are_those_of_version_0_3_0():
    """Stored logs contain the ids, and nodes of different versions compare their digests."""
    assert id_of(b"nonce", 258) == 6732222032121003985
    assert chain(2**64 - 1, Entry(5, 2, EntryKind.COMMAND, b"data")) == 0x2834F3C0C11BF3D4


@pytest.mark.parametrize("nonce", [b"n", b"n" * sessions.NONCE_BYTES_MAX])
def test_the_limits_of_a_nonce_are_inclusive(log, nonce):
    assert log.open(nonce) == id_of(nonce, 1)


@pytest.mark.parametrize("acknowledged", [0, 1, 2, 4, 2**62])
def test_a_session_forgets_exactly_the_acknowledged_outcomes(acknowledged):
    session = sessions.Session(1, b"nonce", 0, acknowledged=10, outcomes=dict.fromkeys((11, 12, 14, 15), b""))
    session.acknowledge(10 + acknowledged)
    assert list(session.outcomes) == [number for number in (11, 12, 14, 15) if number > 10 + acknowledged]


def test_the_cost_of_an_acknowledgement_does_not_depend_on_the_age_of_the_session():
    session = sessions.Session(1, b"nonce", 0, acknowledged=2**60, outcomes={2**60 + 1: b"", 2**60 + 2: b""})
    session.acknowledge(2**60 + 2)
    assert session.outcomes == {}


def test_acknowledging_a_gap_keeps_the_later_outcomes():
    session = sessions.Session(1, b"nonce", 0, outcomes={5: b"five", 6: b"six"})
    session.acknowledge(5)
    assert session.outcomes == {6: b"six"}


@pytest.mark.parametrize(("until_s", "applied"), [(-1.0, 1), (2.0, 2), (99.0, 5)])
def test_apply_stops_at_its_deadline_but_not_before_the_first_entry(until_s, applied):
    replica = Replica(KeyValueStore())
    entries = [Entry(index, 1, EntryKind.NOOP, b"") for index in range(1, 6)]

    results = replica.apply(entries, clock=lambda: float(replica.last_applied), until_s=until_s)

    assert (results, replica.last_applied) == ([None] * applied, applied)


def test_a_replica_that_goes_back_to_a_snapshot_has_the_same_checkpoints_again():
    entries = [Entry(index, 1, EntryKind.NOOP, b"") for index in range(1, 10)]
    replica = Replica(KeyValueStore())
    replica.apply(entries[:3])
    snapshot = contents(replica)
    replica.apply(entries[3:])

    replica.restore(snapshot)
    replica.apply(entries[3:])

    assert [point.index for point in replica.checkpoints] == [4, 8]


def test_a_snapshot_with_entries_has_a_format_that_older_versions_reject(log):
    later = [Entry(index, 1, EntryKind.NOOP, bytes(CHUNK_BYTES)) for index in (1, 2, 3)]
    header, *chunks = log.replica.snapshot(later)
    assert (msgspec.msgpack.decode(header)[0], len(chunks)) == (3, 3)
