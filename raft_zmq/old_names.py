"""Deprecated names from earlier releases. Each one still works, and warns once per process.

Commands are in raft_zmq/cli/old_commands.py. docs/reference/deprecated-names.md lists both. Add a name only if
users were offered it.
"""

import inspect
import warnings
from collections.abc import Callable, Mapping
from functools import cache
from importlib import import_module
from itertools import chain
from math import inf
from types import SimpleNamespace
from typing import Any

import msgspec

MOVED = {  # functions, classes and constants, keyed by the current name of their former module
    "raft_zmq.client.client.RefusedError": "raft_zmq.errors.RejectedError",
    "raft_zmq.core.sending.active": "raft_zmq.core.rules.active",
    "raft_zmq.core.sending.needed_full_disks": "raft_zmq.core.backpressure.needed_full_disks",
    "raft_zmq.old_names.open_engine": "raft_zmq.client.client.open_engine",
    "raft_zmq.local.cont": "raft_zmq.local.cluster.resume",
    "raft_zmq.local.stop": "raft_zmq.local.cluster.pause",
    "raft_zmq.local.HOST": "raft_zmq.local.ports.HOST",
    **{f"raft_zmq.local.{name}": f"raft_zmq.local.cluster.{name}" for name in ("add", "down", "kill", "start", "up")},
    **{f"raft_zmq.local.{name}": f"raft_zmq.local.folder.{name}" for name in ("LocalCluster", "LocalNode", "numbered")},
    **{
        f"raft_zmq.storage.errors.{reason}Error": "raft_zmq.storage.errors.RestartError"
        for reason in ("LostEntries", "OutdatedData", "Recovery", "Restored")
    },
    "raft_zmq.node.loop.JOIN_HINT_S": "raft_zmq.node.announcements.JOIN_HINT_S",
    "raft_zmq.node.memory_watch.limit_files": "raft_zmq.node.memory_gauge.limit_files",
    "raft_zmq.state_machine.kv.UNREADABLE": "raft_zmq.wire.commands.UNREADABLE",
    "raft_zmq.storage.errors.Repair": "raft_zmq.events.StorageRepaired",
    "raft_zmq.transport.sockets.yield_cpu": "os.sched_yield",
    "raft_zmq.client.calls.State": "raft_zmq.client.calls.CallState",
    "raft_zmq.client.engine.State": "raft_zmq.client.calls.CallState",
}

MOVED_MODULES = {
    "raft_zmq.cli.cluster": "raft_zmq.cli.admin",
    "raft_zmq.client.errors": "raft_zmq.errors",
    "raft_zmq.core.errors": "raft_zmq.errors",
    "raft_zmq.core.events": "raft_zmq.events",
    "raft_zmq.node.monotonic": "raft_zmq.monotonic",
    "raft_zmq.observability.events": "raft_zmq.events",
    "raft_zmq.storage.contacts_file": "raft_zmq.node.saved_addresses",
}

RETIRED_SETTINGS = frozenset(  # node settings that no longer have any effect
    (
        "append_bytes_max",
        "check_quorum",
        "client_connections_max",
        "clock_drift_max",
        "connection_bytes_max",
        "connections_max",
        "frame_bytes_max",
        "handshakes_max",
        "inflight_bytes_max",
        "inflight_messages_max",
        "join",
        "message_frames_max",
        "own_key_dir",
        "pre_vote",
        "refusal_log_interval_s",
        "snapshot_chunk_bytes",
        "trailing_bytes",
        "uncommitted_bytes_max",
        "waiting_bytes_max",
    )
)


def find(module: str, name: str, moved: Mapping[str, str] = MOVED) -> Any:
    """Look up a name that has moved out of `module`. `old_modules` installs this as the module's `__getattr__`."""
    old = f"{module}.{name}"
    if old not in moved:
        raise AttributeError(f"module {module!r} has no attribute {name!r}")
    place, _, new_name = moved[old].rpartition(".")
    warn(f"{old} is deprecated. Use {place}.{new_name}.")
    return getattr(import_module(place), new_name)


def __getattr__(name: str) -> Any:
    """Look up a name that has moved out of this module.

    This module is imported before `old_modules` can install `find` in it.
    """
    return find(__name__, name)


def drop_retired_settings(sources: Mapping[str, Mapping[str, Any]]) -> dict[str, dict[str, Any]]:
    """Return the settings of each source that still have an effect."""
    if retired := sorted(RETIRED_SETTINGS & set(chain.from_iterable(sources.values()))):
        warn(f"These settings no longer have any effect: {', '.join(retired)}. Remove them.")
    return {
        source: {name: value for name, value in values.items() if name not in RETIRED_SETTINGS}
        for source, values in sources.items()
    }


def ask_node(client: Any, request: Callable[[int], Any], address: str, *, timeout_s: float | None = None) -> bytes:
    """Return the encoded response of a node."""
    warn("RaftClient.ask_node is deprecated. Use RaftClient.ask, which decodes the response.")
    return bytes(client.ask(request, msgspec.Raw, address, timeout_s))


def accept_lanes(engine: Any) -> Any:
    """Give an engine the parameters that it had in version 0.1.0."""
    write, read, turn = engine.write, engine.read, engine.turn
    engine.write = lambda command, timeout_s, on_end=None, lane=0: write(command, timeout_s, on_end)  # noqa: ARG005
    engine.read = lambda query, timeout_s, on_end=None, lane=0: read(query, timeout_s, on_end)  # noqa: ARG005
    engine.turn = lambda timeout_s=None: turn(inf if timeout_s is None else timeout_s)
    return engine


def belief(engine: Any) -> SimpleNamespace:
    """`Engine.belief`: the current leader and the addresses."""
    warn("Engine.belief is deprecated. Use Engine.view.")
    view = engine.view
    return SimpleNamespace(
        leader=view.leader, resolve=view.resolve, addresses=view.addresses, account=view.describe_responses
    )


def apply_function(machine: Any) -> Callable[[bytes], bytes]:
    """Return the function that executes one operation. Older state machines execute a list of `operations`."""
    apply: Callable[[Any], Any] = machine.apply
    parameter = next(iter(inspect.signature(apply).parameters.values()))
    if parameter.name != "operations" and "[bytes]" not in str(parameter.annotation):
        return apply
    warn(
        f"{type(machine).__name__}.apply takes a list, which is deprecated. Define `apply(self, operation: bytes) -> "
        "bytes`."
    )
    return lambda operation: apply([operation])[0]


def apply_each(apply: Callable[[bytes], bytes], operations: Any) -> Any:
    """Apply a list of operations one at a time."""
    warn("Passing a list to KeyValueStore.apply is deprecated. Call it once per operation.")
    return [apply(operation) for operation in operations]


@cache
def warn(message: str) -> None:
    """Warn once per process. Python shows a FutureWarning by default, even when a library triggers it."""
    warnings.warn(message, FutureWarning, stacklevel=3)
