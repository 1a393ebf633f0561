"""Bugs in the node, its storage and the client, injected to test that the simulator finds them.

A bug replaces one function while seeds run. So that the tests stay short, it also chooses the load and the kinds of
faults of these seeds. `python -m raftlab.node_simulator.injected_bugs` updates their table in docs/known-bugs.md.
"""

import pkgutil
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any
from unittest.mock import patch

import msgspec

from raft_zmq.core.messages import HardState
from raft_zmq.errors import OutcomeUnknownError
from raft_zmq.wire.client_messages import Write
from raft_zmq.wire.commands import SessionCommand, decode_client_command
from raftlab.node_simulator.run import Plan, draw, run_plan
from raftlab.simulator.known_bugs import write_table

SEEDS_MAX = 20  # within which each bug must be found
HEADER = "| package | bug | faults |\n|---|---|---|\n"  # of the table in the document


class Bug(msgspec.Struct, frozen=True):
    """`broken` receives the sound function `replaces` and its arguments."""

    replaces: str
    broken: Callable[..., Any]
    faults: tuple[str, ...]
    load: str

    @property
    def name(self) -> str:
        return self.broken.__name__

    @property
    def description(self) -> str:
        return (self.broken.__doc__ or "").removesuffix(".")

    @contextmanager
    def injected(self) -> Iterator[None]:
        sound = pkgutil.resolve_name(self.replaces)

        def broken(*arguments: Any, **named: Any) -> Any:
            return self.broken(sound, *arguments, **named)

        with patch(self.replaces, property(broken) if isinstance(sound, property) else broken):
            yield

    def plan(self, seed: int) -> Plan:
        return msgspec.structs.replace(draw(seed, self.load), nodes=3, faults=self.faults)

    def find(self) -> tuple[int, str]:
        """The first seed that fails with this bug, and its failure; (0, "") if there is none."""
        with self.injected():
            for seed in range(1, SEEDS_MAX + 1):
                if failure := run_plan(self.plan(seed))[0].failure:
                    return seed, failure
        return 0, ""


BUGS: list[Bug] = []


def _bug(replaces: str, *faults: str, load: str = "light") -> Callable[[Callable[..., Any]], None]:
    return lambda broken: BUGS.append(Bug(f"raft_zmq.{replaces}", broken, faults, load))


class _WithoutCall:
    """A disk that skips one kind of call."""

    def __init__(self, disk: Any, call: str) -> None:
        self._disk = disk
        setattr(self, call, lambda *_: None)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._disk, name)


# -- storage -----------------------------------------------------------------------------------------------------------


@_bug("storage.wal.Wal._append", "power_failure", "blackout")
def log_is_not_synced(sound: Any, wal: Any, *arguments: Any) -> None:
    """The log does not sync its records."""
    with patch.object(wal, "_disk", _WithoutCall(wal._disk, "fdatasync")):
        sound(wal, *arguments)


@_bug("storage.wal.rename_durably", "power_failure", "blackout")
def directory_is_not_synced(sound: Any, disk: Any, *paths: Any) -> None:
    """The directory is not synced after a new segment of the log has got its name."""
    sound(_WithoutCall(disk, "sync_directory"), *paths)


@_bug("storage.snapshots.TemporaryFile.sync", "power_failure", "blackout")
def snapshot_is_not_synced(sound: Any, file: Any) -> None:
    """A snapshot is renamed without a sync of its content."""
    with patch.object(file, "disk", _WithoutCall(file.disk, "fdatasync")):
        sound(file)


@_bug("storage.storage.Storage.snapshot_writer", "crash_at_disk_call")
def log_is_cut_before_the_snapshot(sound: Any, storage: Any, index: int, *arguments: Any) -> Any:
    """Old segments are deleted when a snapshot begins, not when it is durable."""
    storage.wal.compact(index + 1)
    return sound(storage, index, *arguments)


@_bug("storage.wal.Wal.write", "kill", "transfer")
def vote_is_not_stored(sound: Any, wal: Any, state: HardState | None = None, *arguments: Any, **named: Any) -> None:
    """The log stores the term without the vote."""
    sound(wal, state and msgspec.structs.replace(state, voted_for=""), *arguments, **named)


@_bug("storage.wal.Wal._reopen", "failed_sync")
def last_record_is_not_rewritten(sound: Any, wal: Any, replay: Any) -> None:
    """After a failed sync, the next start trusts a record that is only in the page cache."""
    replay.last_record = b""
    sound(wal, replay)


@_bug("storage.tail._complete", "power_failure")
def torn_record_counts_as_damage(*_: Any) -> bool:
    """A record that a power failure has torn keeps the node from starting."""
    return True


@_bug("storage.wal.Wal.retry_allocation", "full_disk")
def full_disk_stays_full(*_: Any) -> None:
    """A node never notices that its disk has space again."""


# -- the node ----------------------------------------------------------------------------------------------------------


@_bug("node.loop.Node._write_and_sync", "crash_at_disk_call", "power_failure")
def reply_before_the_sync(sound: Any, node: Any, ready: Any) -> Any:
    """A node sends its replies before it has synced the entries."""
    node._network.to_peers(ready.messages_after_sync)
    return sound(node, ready)


@_bug("node.installation.Installation._restore", "lose_disk", "isolate", load="large")
def snapshot_leaves_the_old_data(sound: Any, installation: Any, *arguments: Any) -> Any:
    """A follower installs a snapshot, but keeps the old data of its state machine."""
    with patch.object(installation.replica.machine, "restore", list):
        return sound(installation, *arguments)


@_bug("node.memory_watch.MemoryWatch._is_full", "snapshot", load="filling")
def memory_is_never_full(*_: Any) -> bool:
    """The leader accepts writes at its memory limit."""
    return False


# -- the client --------------------------------------------------------------------------------------------------------


@_bug("client.engine.Engine._retry", "reset_connections", "isolate")
def retry_has_a_new_number(sound: Any, engine: Any, call: Any) -> None:
    """The client repeats a write under a new number."""
    command = decode_client_command(call.request.command) if isinstance(call.request, Write) else None
    if isinstance(command, SessionCommand):
        renumbered = msgspec.structs.replace(command, number=command.number + 1_000_000)
        call.request = Write(call.request.request_id, msgspec.msgpack.encode(renumbered))
    sound(engine, call)


@_bug("client.calls.Call.may_take_effect", "slow_disk", "block_one_direction")
def timeout_counts_as_failure(*_: Any) -> bool:
    """The client reports that a write without a response had no effect."""
    return False


@_bug("client.client.RaftClient.write", "slow_disk", "block_one_direction")
def unknown_write_is_repeated(sound: Any, *arguments: Any, **named: Any) -> Any:
    """The client repeats a write with an unknown outcome in a new session."""
    try:
        return sound(*arguments, **named)
    except OutcomeUnknownError:
        return sound(*arguments, **named)


# -- locks, transactions and watches -----------------------------------------------------------------------------------


@_bug("state_machine.locks.Locks.advance_clock", "kill", load="store")
def lock_expires_early(sound: Any, locks: Any, cluster_time_ms: int) -> None:
    """A lock expires while its holder still relies on it."""
    sound(locks, 3 * cluster_time_ms)


@_bug("state_machine.locks.Locks.is_held", "kill", load="store")
def fencing_token_is_ignored(*_: Any) -> bool:
    """A transaction is applied although its lock has passed on."""
    return True


@_bug("state_machine.kv.KeyValueStore._transact", "kill", load="store")
def failed_transaction_writes_a_key(sound: Any, store: Any, transaction: Any) -> Any:
    """A transaction makes its first write even if a value differs."""
    outcome = sound(store, transaction)
    sound(store, msgspec.structs.replace(transaction, expected=(), writes=transaction.writes[:1]))
    return outcome


@_bug("client.store._update", "kill", load="store")
def pages_of_different_revisions(*_: Any) -> None:
    """A read of a prefix ignores the changes between its pages."""


@_bug("state_machine.history.History.restart", "blackout", load="store")
def watch_skips_a_snapshot(sound: Any, history: Any, _revision: int) -> None:
    """After a restart, a node claims to know the changes before its snapshot."""
    sound(history, 0)


@_bug("state_machine.history.Feed.after", "kill", load="store")
def watch_repeats_a_change(sound: Any, feed: Any, revision: int) -> Any:
    """A watch resumes at its last revision instead of after it."""
    return sound(feed, revision - 1)


@_bug("state_machine.history.Feed.after", "kill", load="store")
def watch_reorders_changes(sound: Any, feed: Any, revision: int) -> Any:
    """A watcher gets the newest change first."""
    return sound(feed, revision)[::-1]


def row(bug: Bug) -> str:
    """The row of the bug in the table of the document."""
    return f"| `{bug.replaces.split('.')[1]}` | {bug.description} | {', '.join(bug.faults).replace('_', ' ')} |"


if __name__ == "__main__":
    write_table(HEADER, map(row, BUGS))
