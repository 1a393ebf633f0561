"""Apply a random log, and print each outcome, state and change. The last release runs this program too.

Usage: random_log.py FORMAT SEED. The commands have any form that the wire protocol allows, not only that of our client.
"""

import random
import sys

import msgspec

from raft_zmq.core.membership import Membership, encode
from raft_zmq.core.messages import Entry, EntryKind
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.state_machine.replica import Replica
from raft_zmq.wire import commands

ENTRIES = 5000
KEYS = (b"a", b"a/1", b"a/2", b"b")
LOCKS = (b"x", b"y")
OWNERS = (b"1" * 16, b"2" * 16)
CLIENTS = ("ann", "bob")
VALUES = (b"", b"1", b"text")

pack = msgspec.msgpack.encode


def draw_operation(rng: random.Random, replica: Replica) -> commands.Operation:
    key, value = rng.choice(KEYS), rng.choice(VALUES)
    held = [(name, holder.token if (holder := replica.locks.holder(name)) else 1) for name in LOCKS]
    transaction = commands.Transact(
        tuple(rng.choices(held, k=rng.randrange(3))),
        tuple((each, rng.choice((None, *VALUES))) for each in rng.choices(KEYS, k=rng.choice((0, 0, 1)))),
        tuple((each, rng.choice((None, value))) for each in rng.choices(KEYS, k=rng.randrange(4))),
    )
    return rng.choice(
        [
            commands.Put(key, value),
            commands.Delete(key),
            commands.CompareAndSwap(key, rng.choice((None, *VALUES)), value),
            commands.Append(key, value),
            commands.Increment(key, 1),
            commands.DeletePrefix(key),
            commands.TransactOnPrefixes((key,), transaction),
            *[transaction, commands.PutWhileHeld(key, value, *rng.choice(held))] * 4,
        ]
    )


def draw_command(rng: random.Random, replica: Replica) -> commands.Command:
    lock, owner, client = rng.choice(LOCKS), rng.choice(OWNERS), rng.choice(CLIENTS)
    others = [
        commands.ClaimLock(lock, owner, 1000),
        commands.CountedClaim(lock, owner, 5000, client),
        commands.ReleaseLock(lock, owner),
        commands.AdvanceClock(replica.cluster_time_ms + 300, 1 << 40),
        commands.Revoke((client,)),
    ]
    if rng.random() < 0.2:
        return rng.choice(others)
    return draw_operation(rng, replica)


def print_log(data_format: int, rng: random.Random) -> None:
    replica = Replica(KeyValueStore())

    def apply(kind: EntryKind, data: bytes) -> bytes | None:
        return replica.apply([Entry(replica.last_applied + 1, 1, kind, data)])[0]

    apply(EntryKind.CONFIGURATION, encode(Membership(protocol_version=data_format)))
    session, _ = msgspec.msgpack.decode(apply(EntryKind.COMMAND, pack(commands.OpenSession(b"n" * 16))))

    for number in range(1, ENTRIES):
        command = drawn = draw_command(rng, replica)
        if commands.SINCE_VERSION[type(drawn)] > data_format:
            continue
        if isinstance(drawn, commands.Operation):
            command = commands.SessionCommand(session, number, number - 1, pack(drawn))

        outcome = apply(EntryKind.COMMAND, pack(command))
        page = msgspec.msgpack.decode(replica.query(pack(commands.GetPrefix(b""))))[0]
        state = [page[field] for field in ("revision", "pairs", "locks")]
        before = replica.last_applied - 1
        changes = [(change.key, change.value) for change in replica.history.feed(b"", before).after(before)]
        print(drawn, outcome, state, changes)


if __name__ == "__main__":
    print_log(int(sys.argv[1]), random.Random(int(sys.argv[2])))
