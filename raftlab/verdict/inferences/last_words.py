"""Each node's state at the end of a run: as the collector found it, or else according to its last lines."""

from typing import NamedTuple

from msgspec.structs import replace

from raft_zmq import events
from raftlab.base.actions import action_named
from raftlab.verdict.facts import NodeLog, Run
from raftlab.verdict.parsers.node_events import Line, has
from raftlab.verdict.parsers.standing import DELETED_DATA, FULL_DISK, FULL_MEMORY, Standing

_ERROR_PREFIX = "raft-node: "


class LastWord(NamedTuple):
    """A node's last state. `lost_leader` is the line with which it last stopped to follow or to lead."""

    standing: Standing
    last_line: Line[events.Event] | None = None
    lost_leader: Line[events.Event] | None = None
    is_shut_down: bool = False  # a signal stopped a process that had known a leader, and could store entries

    @property
    def last_sign(self) -> Line[events.Event] | None:
        """The line after which the node has shown no sign of having a leader."""
        return self.last_line if self.standing.leader else self.lost_leader or self.last_line


def last_words(run: Run) -> dict[str, LastWord]:
    """Return the last known state of each node, by name, including the members that have no log."""
    logged = {log.node: _of_log(log) for log in run.logs}
    words = {node: _unless_vanished(run, word, logged) for node, word in logged.items()}

    for file in run.manifest.files if run.manifest else ():
        if file.role == "node" and file.state != "running" and (word := words.get(file.pod)):
            words[file.pod] = word._replace(standing=replace(word.standing, state="down"))
    for found in run.manifest.standings if run.manifest else ():
        words[found.node] = _as_collected(found, words.get(found.node, LastWord(found)))

    members = {node for word in words.values() for node in word.standing.members}
    return {node: LastWord(Standing(node=node)) for node in sorted(members)} | words


def _as_collected(found: Standing, logged: LastWord) -> LastWord:
    """Replace what a log shows with the collector's findings. A node's own error explains its exit best."""
    if found.state == "running":
        return logged._replace(standing=found, is_shut_down=False)

    log_knows_more = logged.standing.reason or (found.state, logged.standing.state) == ("unknown", "down")
    cause = logged.standing if log_knows_more else found
    return logged._replace(standing=replace(logged.standing, state=cause.state, reason=cause.reason, fix=found.fix))


def _of_log(log: NodeLog) -> LastWord:
    word = LastWord(Standing(node=log.node))
    for line in (*log.earlier_events, *log.events):
        standing = _after(line, word.standing)
        lost_leader = line if word.standing.leader and not standing.leader else word.lost_leader
        word = LastWord(standing, line, lost_leader)

    if log.last_other_text.startswith(_ERROR_PREFIX):
        reason = log.last_other_text.removeprefix(_ERROR_PREFIX)
        return word._replace(standing=replace(word.standing, state="down", reason=reason))
    return word._replace(is_shut_down=_is_shut_down(word))


def _is_shut_down(word: LastWord) -> bool:
    stop, lost = word.last_line, word.lost_leader
    if not stop or not lost or not has(stop, events.NodeStopped) or word.standing.reason or word.standing.obstacle:
        return False
    return lost.process == stop.process


def _after(line: Line[events.Event], standing: Standing) -> Standing:
    """The node's state after this line."""
    match line.event:
        case events.NodeStarted(members=members):
            learners = tuple(node for node in members if node in standing.learners)
            voters = tuple(node for node in members if node not in learners)
            return Standing(node=line.node, state="running", term=line.term, voters=voters, learners=learners)
        case events.MembershipChanged(voters=voters, outgoing=outgoing, learners=learners):
            return replace(standing, voters=voters, outgoing=outgoing, learners=learners)
        case events.NodeStopped(reason=reason):
            return replace(standing, state="down", leader="", reason="" if reason.startswith("SIG") else reason)
        case events.FaultInjected(kind=kind) if action_named(kind).ends_process:
            return replace(standing, state="down", leader="")
        case events.PeerLost(peer=peer):
            return replace(standing, unheard=standing.unheard | {peer})
        case events.PeerConnected(peer=peer):
            return replace(standing, unheard=standing.unheard - {peer})
        case _ if (leader := _leader_in(line)) is not None:
            return replace(standing, state="running", term=line.term, leader=leader)
        case _:
            return replace(standing, obstacle=_obstacle_after(line.event, standing.obstacle))


def _leader_in(line: Line[events.Event]) -> str | None:
    """The leader that the node knows after this line: "" if it knows none, and None if the line does not say."""
    match line.event:
        case events.BecameLeader():
            return line.node
        case events.LeaderElected(leader_id=leader) | events.BecameFollower(leader_id=leader):
            return leader
        case events.BecamePreCandidate() | events.BecameCandidate() | events.SteppedDown():
            return ""
        case _:
            return None


def _obstacle_after(event: events.Event, obstacle: str) -> str:
    match event:
        case events.DiskFull():
            return FULL_DISK
        case events.DataDeleted():
            return DELETED_DATA
        case events.MemoryStateChanged(memory="full"):
            return FULL_MEMORY
        case events.DiskUsable() if obstacle == FULL_DISK:
            return ""
        case events.MemoryStateChanged() if obstacle == FULL_MEMORY:
            return ""
        case _:
            return obstacle


def _unless_vanished(run: Run, word: LastWord, logged: dict[str, LastWord]) -> LastWord:
    """Mark a node that was killed without a line. Its peers lost their connections, but it never noticed that."""
    own = word.standing
    if own.state != "running" or not word.last_line:
        return word

    peers = (logged[peer].standing for peer in own.members - own.unheard if peer in logged)
    witnesses = {peer.node for peer in peers if own.node in peer.unheard}
    losses = (line for line in run.of(events.PeerLost) if line.node in witnesses and line.event.peer == own.node)
    if any(line.ts > word.last_line.ts for line in losses):
        return word._replace(standing=replace(own, state="unresponsive"))
    return word
