"""Write a simulated run in the same format as a real one, so that `raftlab verify` and `raftlab report` can read it.

The node logs are generated from the trace. `messages.jsonl` contains one line per message between nodes: {"sent",
"received", "from", "to", "kind", "text"}. Its times are in simulated seconds, and `received` is null if the message was
lost. All other times are UTC, with the simulation starting at midnight. `simulator.json` contains any violation that
the simulator itself found. It checks the rules after every step, including rules that logs cannot verify.
"""

from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Any

import msgspec

from raft_zmq.core.messages import EntryKind
from raft_zmq.events import EVENTS
from raft_zmq.wire.descriptions import describe
from raftlab.simulation.core.server import Server
from raftlab.simulation.core.trace import BEGIN_S, Line, own_fields, show, utc
from raftlab.simulation.core.world import World
from raftlab.verdict.facts import RecentLog
from raftlab.verdict.parsers.lines import write_lines
from raftlab.verdict.reading.gather import MESSAGES_FILE, SIMULATOR_FILE
from raftlab.verdict.verdict import Violation

Fields = dict[str, Any]

COMMITTED_KEPT = 20  # entries before each node's commit index that the report can show


def write_run(
    folder: Path, world: World, violation: Violation | None, smallest_faults: Sequence[str] | None = None
) -> None:
    """Write the node logs, the client history, the messages and the violation that ended the run."""
    folder.mkdir(parents=True, exist_ok=True)
    logs: dict[str, list[Fields]] = {node_id: [] for node_id in world.servers}
    for at_s, place, what, details in world.trace:
        match details:
            case (dict() as fields,):  # only node events have named fields
                level = EVENTS[what].level
                logs[place].append({"ts": utc(at_s), "level": level, "event": what, "node": place, **fields})
            case _:
                pass
    for node_id, lines in logs.items():
        write_lines(folder / f"{node_id}.log", lines)
    begin_ns = BEGIN_S * 10**9
    write_lines(
        folder / "history.jsonl",
        (
            msgspec.structs.replace(each, call=each.call + begin_ns, return_=each.return_ and each.return_ + begin_ns)
            for client in world.clients
            for each in client.history
        ),
    )
    write_lines(folder / MESSAGES_FILE, _messages(world.trace))
    found = {"steps": world.counts["core_step"], "violation": violation, "smallest_faults": smallest_faults}
    raft_logs = [_raft_log(server) for server in world.servers.values()] if violation else []
    crashes = [(place, utc(at_s)) for at_s, place, what, _ in world.trace if what == "crashed"]
    write_lines(folder / SIMULATOR_FILE, [found | {"logs": raft_logs, "crashes": crashes}])


def _raft_log(server: Server) -> RecentLog:
    status, log = server.core.status(), server.core.log
    first = max(log.first_index, min(status.commit_index, log.last_index) - COMMITTED_KEPT)
    entries = tuple(
        (entry.index, entry.term, describe(entry.data) if entry.kind is EntryKind.COMMAND else entry.kind.name.lower())
        for entry in log.entries(first, log.last_index)
    )
    role = status.role.value if server.up else "down"
    return RecentLog(server.node_id, role, status.term, status.commit_index, first, entries)


def _messages(trace: Iterable[Line]) -> list[Fields]:
    """Match each delivery with its send. The trace holds the same object for both."""
    under_way: dict[tuple[str, int], Fields] = {}
    found: list[Fields] = []
    for at_s, place, what, details in trace:
        if what == "sends":
            sender, _, to = place.partition(">")
            shown = {"kind": type(details[0]).__name__, "text": show(own_fields(details[0]))}
            found.append({"sent": round(at_s, 6), "received": None, "from": sender, "to": to, **shown})
            under_way[place, id(details[0])] = found[-1]
        elif what == "receives":
            to, _, sender = place.partition("<")
            message = under_way.pop((f"{sender}>{to}", id(details[0])), None)
            if message is not None:  # otherwise it is a duplicate
                message["received"] = round(at_s, 6)
    return found
