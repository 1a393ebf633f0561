"""The replicated state after each committed entry, computed without the code in raft_zmq/state_machine."""

from typing import NamedTuple

import msgspec
from xxhash import xxh3_64_intdigest

from raft_zmq.core import membership as memberships
from raft_zmq.core.membership import Membership
from raft_zmq.core.messages import Entry, EntryKind
from raft_zmq.errors import InvariantError
from raft_zmq.state_machine.replica import Replica
from raft_zmq.state_machine.sessions import id_of
from raft_zmq.wire import commands
from raft_zmq.wire.commands import Change
from raftlab.base import rules
from raftlab.simulation.core.violated import violated

CLOCK_DRIFT_MAX = 0.02  # keeps the drift between any two clocks within what leases tolerate

_decode_command = msgspec.msgpack.Decoder(commands.Command).decode
_decode_chunk = msgspec.msgpack.Decoder(list[bytes]).decode


class ModelSession(NamedTuple):
    """An open session."""

    nonce: bytes
    last_used_ms: int
    acknowledged: int = 0
    executed: frozenset[int] = frozenset()  # the numbers above `acknowledged`


class ModelClaim(NamedTuple):
    """A holder of a lock, or a waiter."""

    token: int
    ttl_ms: int
    expires_ms: int | None = None
    keys: frozenset[bytes] = frozenset()  # that end with it


class ModelState(NamedTuple):
    """The state after one entry."""

    membership: Membership
    values_hash: int
    cluster_time_ms: int
    sessions: dict[int, ModelSession]
    locks: dict[tuple[bytes, bytes], ModelClaim]  # by name and owner, oldest first


class Model:
    """An independent implementation of the replicated state, with which the nodes are compared.

    `states[index]` is the state after that entry, and `changes` are all changes of keys.
    """

    def __init__(self) -> None:
        self.states = [ModelState(Membership(), 0, 0, {}, {})]
        self.changes: list[Change] = []
        self.renewed_s: dict[bytes, float] = {}  # when a leader accepted the last claim, by owner
        self._membership = Membership()
        self._values: dict[bytes, bytes] = {}
        self._values_hash = 0
        self._time_ms = 0
        self._sessions: dict[int, ModelSession] = {}
        self._locks: dict[tuple[bytes, bytes], ModelClaim] = {}

    @property
    def revision(self) -> int:
        return len(self.states) - 1

    def values_at(self, revision: int, prefix: bytes) -> dict[bytes, bytes]:
        changes = (change for change in self.changes if change.revision <= revision and change.key.startswith(prefix))
        newest = {change.key: change.value for change in changes}
        return {key: value for key, value in newest.items() if value is not None}

    def apply(self, entry: Entry, proposed_s: float) -> None:
        """Apply the next entry, which its leader accepted at `proposed_s`."""
        if entry.kind == EntryKind.CONFIGURATION:
            self._membership = memberships.decode(entry.data)
        elif entry.kind == EntryKind.COMMAND:
            self._command(_decode_command(entry.data), entry.index, proposed_s)
        self.states.append(
            ModelState(self._membership, self._values_hash, self._time_ms, {**self._sessions}, {**self._locks})
        )

    def compare(self, name: str, replica: Replica, *, with_values: bool) -> None:
        """Raise InvariantError if the node's state is wrong. Reading all its values is slow."""
        expected = self.states[replica.last_applied]
        sessions = {
            each.session_id: ModelSession(each.nonce, each.last_used_ms, each.acknowledged, frozenset(each.outcomes))
            for each in replica._sessions.frozen()  # noqa: SLF001
        }
        locks = {
            (each.name, each.owner): ModelClaim(each.token, each.ttl_ms, each.expires_ms, frozenset(each.keys))
            for each in replica.locks.frozen()
        }
        values_hash = _hash_values(replica) if with_values else expected.values_hash
        found = ModelState(expected.membership, values_hash, replica.cluster_time_ms, sessions, locks)

        for part, right, own in zip(ModelState._fields, expected, found, strict=True):
            if own != right:
                raise violated(
                    rules.EQUAL_STATES,
                    f"after entry {replica.last_applied}, {name} has {part} {own} instead of {right}",
                )

    def _command(self, command: commands.Command, index: int, proposed_s: float) -> None:
        sessions = self._sessions
        locks = self._locks
        match command:
            case commands.SessionCommand():
                if command.session_id in sessions:
                    self._session_command(command)
            case commands.OpenSession(nonce):
                key = next((key for key, known in sessions.items() if known.nonce == nonce), id_of(nonce, index))
                sessions[key] = sessions.get(key, ModelSession(nonce, 0))._replace(last_used_ms=self._time_ms)
            case commands.CloseSession(session_id):
                sessions.pop(session_id, None)
            case commands.ClaimLock(name, owner, ttl_ms) | commands.CountedClaim(name, owner, ttl_ms):
                claim = locks.get((name, owner), ModelClaim(index, ttl_ms))
                locks[name, owner] = claim._replace(ttl_ms=ttl_ms, expires_ms=None)
                self.renewed_s[owner] = proposed_s
            case commands.ReleaseLock(name, owner):
                self._end_claim(name, owner)
            case commands.AdvanceClock(cluster_time_ms, session_ttl_ms):
                self._time_ms = max(self._time_ms, cluster_time_ms)
                oldest_ms = self._time_ms - session_ttl_ms
                self._sessions = {
                    key: session for key, session in sessions.items() if session.last_used_ms >= oldest_ms
                }
                self._expire_locks(proposed_s)
            case commands.Revoke():
                raise AssertionError("simulated clients have no keys to revoke")

    def _expire_locks(self, now_s: float) -> None:
        for (name, owner), claim in list(self._locks.items()):
            if claim.expires_ms is None:
                self._locks[name, owner] = claim._replace(expires_ms=self._time_ms + claim.ttl_ms)
            elif claim.expires_ms <= self._time_ms:
                self._end_claim(name, owner)
                age_s = now_s - self.renewed_s[owner]
                if age_s * (1 + CLOCK_DRIFT_MAX) < claim.ttl_ms / 1000:
                    raise InvariantError(f"a claim for {claim.ttl_ms} ms expired {age_s:.3f} s after its renewal")

    def _end_claim(self, name: bytes, owner: bytes) -> None:
        if claim := self._locks.pop((name, owner), None):
            for key in sorted(claim.keys):
                self._set(key, None)

    def _session_command(self, command: commands.SessionCommand) -> None:
        session = self._sessions[command.session_id]
        acknowledged = max(session.acknowledged, command.acknowledged)
        if command.number > acknowledged and command.number not in session.executed:
            self._execute(commands.decode_operation(command.operation))
        executed = frozenset(number for number in (*session.executed, command.number) if number > acknowledged)
        self._sessions[command.session_id] = ModelSession(session.nonce, self._time_ms, acknowledged, executed)

    def _execute(self, operation: commands.Operation) -> None:
        """Apply a key-value operation to the model. Of the workloads' operations, only those with locks can fail."""
        values = self._values
        match operation:
            case commands.Put(key, value):
                self._set(key, value)
            case commands.Delete(key):
                self._set(key, None)
            case commands.CompareAndSwap(key, expected, value):
                if values.get(key) == expected:
                    self._set(key, value)
            case commands.Append(key, value):
                self._set(key, values.get(key, b"") + value)
            case commands.Increment(key, amount):
                self._set(key, b"%d" % (int(values.get(key, 0)) + amount))
            case commands.Transact():
                self._transact(operation)
            case commands.TransactOnPrefixes(prefixes, transaction):
                if {key for key in values if key.startswith(prefixes)} <= dict(transaction.expected).keys():
                    self._transact(transaction)
            case commands.PutWhileHeld(key, value, name, token):
                if self._transact(commands.Transact(((name, token),), (), ((key, value),))):
                    holder = next(each for each in self._locks if each[0] == name)
                    self._locks[holder] = self._locks[holder]._replace(keys=self._locks[holder].keys | {key})
            case commands.DeletePrefix(prefix):
                for key in sorted(key for key in values if key.startswith(prefix))[: commands.KEYS_MAX]:
                    self._set(key, None)

    def _transact(self, transaction: commands.Transact) -> bool:
        holders = {name: claim for (name, _), claim in reversed(self._locks.items())}
        required = dict(transaction.locks)
        keys_of_others = {key for name, claim in holders.items() if name not in required for key in claim.keys}

        holds_locks = all(name in holders and holders[name].token == token for name, token in transaction.locks)
        matches = all(self._values.get(key) == value for key, value in transaction.expected)
        may_write = all(value is None or key not in keys_of_others for key, value in transaction.writes)
        if not (holds_locks and matches and may_write):
            return False
        for write in transaction.writes:
            self._set(*write)
        return True

    def _set(self, key: bytes, value: bytes | None) -> None:
        if (old := self._values.pop(key, None)) is not None:
            self._values_hash ^= _hash_pair(key, old)
        if value is not None:
            self._values[key] = value
            self._values_hash ^= _hash_pair(key, value)
        else:
            owning = [(each, claim) for each, claim in self._locks.items() if key in claim.keys]
            self._locks.update((each, claim._replace(keys=claim.keys - {key})) for each, claim in owning)
        if old is not None or value is not None:
            self.changes.append(Change(self.revision + 1, key, value))


def _hash_pair(key: bytes, value: bytes) -> int:
    return xxh3_64_intdigest(value, seed=xxh3_64_intdigest(key))


def _hash_values(replica: Replica) -> int:
    chunks = type(replica.machine).snapshot(replica.machine)  # a fault may have replaced the instance's method
    total = 0
    for flat in map(_decode_chunk, chunks):
        for key, value in zip(flat[::2], flat[1::2], strict=True):
            total ^= _hash_pair(key, value)
    return total
