"""Get an intact snapshot for a backup from whichever node can provide one."""

import math
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, suppress
from functools import partial
from typing import NamedTuple

import msgspec

from raft_zmq.cli.node_address import find_address
from raft_zmq.client.calls import Call
from raft_zmq.client.client import RaftClient
from raft_zmq.client.engine import Engine
from raft_zmq.errors import NotDoneError, OutcomeUnknownError, PeerError, RaftLabError, RejectedError
from raft_zmq.state_machine.snapshot_format import without_history
from raft_zmq.storage.snapshot_stream import StreamCopy
from raft_zmq.waiting import wait
from raft_zmq.wire.client_messages import CopyData, NodeStatus, ReadSnapshot, SnapshotPart, Status, TakeSnapshot

SNAPSHOT_S = 3600.0  # timeout for writing a full snapshot
# A hung disk looks like a large snapshot, so the next node is also asked after this time:
NEXT_FOLLOWER_S = 10.0
LEADER_S = 60.0
_ASK_AGAIN_S = 5.0  # a request is lost without notice if its node dies or its connection breaks
CATCH_UP_S = 1.0  # for the followers to learn the commit index
STATUS_S = 5.0
POLL_S = 0.05
ATTEMPTS = 5  # per node, which may be finishing an older snapshot, or repairing a damaged one
RETRY_PAUSE_S = 0.5
_WITHOUT_LEADER = "To back up a single node without a leader, use `raftctl backup --node NODE FILE`."


class SnapshotCopy(msgspec.Struct):
    """A snapshot that is ready to be read from a node."""

    address: str
    last_index: int
    total_bytes: int = 0  # on the node; known once it has been read


class _Source(NamedTuple):
    """A node to ask, and for how long an earlier one may be busy before that."""

    address: str
    request: type[TakeSnapshot | CopyData]
    after_s: float = 0.0
    failures: int = 0
    not_before_s: float = 0.0  # after a failure
    asked_s: float = 0.0


def receive(client: RaftClient, node: str, consume: Callable[[Iterator[SnapshotPart]], object]) -> SnapshotCopy:
    """Pass one node's copy after another to `consume`, until one arrives intact. Raises NotDoneError if none does.

    The copy has all acknowledged writes. With `node`, it has that node's data, and needs no leader.
    """
    sources, acknowledged = _sources(client, node)

    problems: dict[str, str] = {}
    with closing(Engine(client.config, client.host)) as engine:
        # The search for the leader finds a node that forwards requests to those that this machine cannot reach.
        engine.ask(Status, STATUS_S)
        for call in _ask_in_turn(engine, sources):
            try:
                copy = _copy_of(call, acknowledged)
                consume(verified_parts(client, copy))
            except (NotDoneError, OutcomeUnknownError, PeerError, RejectedError) as error:
                if isinstance(error, RejectedError) and error.kind in ("invalid", "not_allowed"):
                    raise
                problems[call.address] = str(error).rstrip(".")
            else:
                return copy

    raise NotDoneError(_summary(problems))


def _summary(problems: dict[str, str]) -> str:
    """Describe why the nodes cannot provide a snapshot, given the reason for each address.

    Each reason appears once, because a faulty state machine fails in the same way on every node.
    """
    addresses: dict[str, list[str]] = {}
    for address, why in problems.items():
        addresses.setdefault(why, []).append(address)
    return " ".join(
        f"The {'node' if len(some) == 1 else 'nodes'} at {', '.join(some)} cannot provide a snapshot: {why}."
        for why, some in addresses.items()
    )


def confirm_saved(client: RaftClient, copy: SnapshotCopy) -> None:
    """Let the node count the backup in its metric. The backup is good even if the node is gone by now."""
    with suppress(RaftLabError):
        client.ask(partial(ReadSnapshot, index=copy.last_index, offset=copy.total_bytes), SnapshotPart, copy.address)


def verified_parts(client: RaftClient, copy: SnapshotCopy) -> Iterator[SnapshotPart]:
    """Yield the parts of the backup. Raises PeerError before the last one if the file is damaged."""
    stream = StreamCopy(without_history)
    offset = 0
    is_last = False
    while not is_last:
        read = partial(ReadSnapshot, index=copy.last_index, offset=offset, confirms=True)
        part = client.ask(read, SnapshotPart, copy.address)
        offset += len(part.data)
        copy.total_bytes = part.total_bytes
        is_last = offset >= part.total_bytes or not part.data
        if data := stream.add(part.data, is_last):
            yield SnapshotPart(part.total_bytes - stream.dropped_bytes, data)


def _copy_of(call: Call, acknowledged: int) -> SnapshotCopy:
    if call.error:
        raise call.error

    index = msgspec.msgpack.decode(call.body, type=int)
    if index < acknowledged:
        raise NotDoneError("it was still writing an older one")
    return SnapshotCopy(call.address, index)


def _ask_in_turn(engine: Engine, sources: Sequence[_Source]) -> Iterator[Call]:
    """Yield each request as it ends. The next node is asked once the others have failed, or are taking long.

    The caller continues only after a failure, and that node then gets another turn.
    """
    waiting = list(sources)
    running: dict[str, _Source] = {}
    ended: list[Call] = []
    asked_s = 0.0
    while waiting or running:
        now_s = engine.host.now_s()
        next_s = asked_s + waiting[0].after_s if waiting else math.inf
        if ended:
            call = ended.pop(0)
            source = running[call.address]
            if _is_still_writing(engine, call, source):
                _ask(engine, source, ended.append)
                continue

            yield call
            del running[call.address]
            if (failures := source.failures + 1) < ATTEMPTS:
                not_before_s = engine.host.now_s() + failures * RETRY_PAUSE_S
                waiting.append(source._replace(failures=failures, not_before_s=not_before_s))
        elif running and now_s < next_s:
            engine.turn(next_s - now_s)
        else:
            source = waiting.pop(0)
            engine.host.sleep(max(0.0, source.not_before_s - now_s))
            _ask_if_up(engine, source, ended.append)
            asked_s = now_s
            running[source.address] = source._replace(asked_s=asked_s)


def _is_still_writing(engine: Engine, call: Call, source: _Source) -> bool:
    """Whether the request has timed out, but the process that got it still responds."""
    now_s = engine.host.now_s()
    has_timed_out = isinstance(call.error, NotDoneError | OutcomeUnknownError) and now_s >= call.deadline_at
    if not has_timed_out or isinstance(call.request, Status) or now_s > source.asked_s + SNAPSHOT_S:
        return False

    status = engine.ask(Status, STATUS_S, address=source.address)
    engine.wait(status)
    return not status.error and msgspec.msgpack.decode(status.body, type=NodeStatus).uptime_s >= _ASK_AGAIN_S


def _ask_if_up(engine: Engine, source: _Source, on_end: Callable[[Call], None]) -> None:
    """Ask the node for a snapshot if it responds to a status request. Otherwise, pass that failure to `on_end`.

    A request for a node that is down would be forwarded and lost, which looks like a long snapshot.
    """
    status = engine.ask(Status, STATUS_S, address=source.address)
    engine.wait(status)
    if status.error:
        on_end(status)
    else:
        _ask(engine, source, on_end)


def _ask(engine: Engine, source: _Source, on_end: Callable[[Call], None]) -> None:
    """Ask the node for a snapshot or a copy of its data, without waiting for the response.

    A repeated request waits for the snapshot in progress.
    """
    engine.ask(source.request, _ASK_AGAIN_S, on_end, address=source.address, retry=False)


def _sources(client: RaftClient, node: str) -> tuple[list[_Source], int]:
    """The nodes to ask, and the index that their snapshot must include. The leader is last, to keep load off it."""
    if node:
        return [_Source(find_address(client, node), CopyData)], 0

    try:
        leader = _confirmed_leader(client)
    except NotDoneError as error:
        if not (node := _newest_in_memory(client)):
            raise NotDoneError(f"{error} {_WITHOUT_LEADER}") from error
        return _sources(client, node)
    except RejectedError as error:  # a leader that cannot write its log rejects all requests
        if error.kind != "disk_full" or not (node := _newest_in_memory(client)):
            raise
        return _sources(client, node)

    followers = [_Source(address, TakeSnapshot, NEXT_FOLLOWER_S) for address in _followers(client, leader.commit_index)]
    request = CopyData if leader.disk == "deleted" else TakeSnapshot  # only a copy needs no data directory
    return [*followers, _Source(client.address_of(leader.node_id), request, LEADER_S)], leader.commit_index


def _followers(client: RaftClient, acknowledged: int) -> list[str]:
    """The addresses of the followers that have a usable disk, and have applied all acknowledged writes."""

    def are_current() -> dict[str, bool]:
        return {
            node.address: node.status.last_applied >= acknowledged
            for node in client.survey()
            if node.status and node.status.role == "follower" and node.status.leader_id and node.status.disk == "usable"
        }

    followers = wait(are_current, CATCH_UP_S, POLL_S, until=lambda found: all(found.values()), clock=client.host)
    return [address for address, is_current in followers.items() if is_current]


def _confirmed_leader(client: RaftClient) -> NodeStatus:
    """Return a status whose commit index covers all acknowledged writes.

    A node may restart between the read that confirms its leadership and its status, so it must lead in the same term
    both before and after that read.
    """
    before = client.status()
    while True:
        after = client.status()
        if (before.role, after.role, before.term) == ("leader", "leader", after.term):
            return after
        before = after


def _newest_in_memory(client: RaftClient) -> str:
    """Return the node with all acknowledged writes if a majority lost their directories (§5.4.1), else ""."""
    deleted = [node.status for node in client.survey() if node.status and node.status.disk == "deleted"]
    newest = max(deleted, key=lambda status: (status.last_log_term, status.last_log_index), default=None)
    return newest.node_id if newest and newest.spare_voters({status.node_id for status in deleted}) >= 0 else ""
