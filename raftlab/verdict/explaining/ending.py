"""Say how the cluster was at the end of a run: working, shut down, or down."""

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator

from raft_zmq.events import Event, NodeStarted, PeerConnected, PeerLost, PeerRejected, PeerUnresolved
from raft_zmq.sentences import sentence
from raftlab.base.actions import action_named
from raftlab.verdict.explaining.fault_words import describe, faults_of
from raftlab.verdict.facts import Fault, Run
from raftlab.verdict.inferences.coverage import cover
from raftlab.verdict.inferences.last_words import LastWord, last_words
from raftlab.verdict.parsers.node_events import has
from raftlab.verdict.parsers.standing import Standing, leaders, working_leaders
from raftlab.verdict.times import unix_s, without_milliseconds
from raftlab.verdict.verdict import Ending
from raftlab.verdict.words import clock, in_order, listed, printable

_TOGETHER_S = 2.0  # nodes that are stopped together lose their leader and exit within this time
_OLD_VERSION = re.compile(r"0\.[0-7]\.")
_REASON_LENGTH_MAX = 600  # enough for an error with its fix


def ending_of(run: Run) -> Ending | None:
    """Describe the cluster's last state. None if the run has no nodes, or may end without a leader."""
    words = list(last_words(run).values()) if _must_work(run) else []
    if not run.end_ts or not words:
        return None

    standings = [word.standing for word in words]
    working = working_leaders(standings)
    if len(working) > 1:
        return _split(run, working)
    if working:
        return _working(run, working[0], [node for node in standings if node.node in working[0].members])

    newest = _newest_configuration(standings)
    members = [word for word in words if word.standing.node in newest.members]
    if _may_work(newest, standings):
        return Ending(state="unknown", ts=run.end_ts, summary="The logs do not show whether the cluster works now.")

    collected = run.manifest.standings if run.manifest else ()
    is_running = any(node.state == "running" for node in standings) or any(node.state != "down" for node in collected)
    shutdown = None if is_running else _shut_down(run, newest, members)
    return shutdown or _down(run, newest, members)


def active_faults(run: Run) -> list[Fault]:
    """The injected faults that still affect running nodes."""
    running = {node for node, word in last_words(run).items() if word.standing.state != "down"}
    lasting = (fault for fault in faults_of(run) if not fault.end_ts and not action_named(fault.action).ends_process)
    return [fault for fault in lasting if running.intersection(fault.nodes)]


def _must_work(run: Run) -> bool:
    """Whether the end counts. An experiment has its own expectations, and a run of an old version keeps its verdict."""
    if run.manifest and run.manifest.standings:
        return True

    is_experiment = (run.is_scripted or run.repeat) and not (run.manifest or run.fault_scenario)
    versions = {line.event.version for line in run.of(NodeStarted)}
    is_old = versions and all(map(_OLD_VERSION.match, versions))
    return not is_experiment and not is_old and not run.period  # a period has its own statuses


def _newest_configuration(standings: list[Standing]) -> Standing:
    """The node that knows the members best. If none knows any, all nodes count as voters."""
    everybody = Standing(node="", voters=tuple(node.node for node in standings))
    informed = (node for node in standings if node.node in node.members)
    return max(informed, key=lambda node: (node.term, node.state == "running"), default=everybody)


def _may_work(newest: Standing, standings: list[Standing]) -> bool:
    """Whether the cluster could be working, because the logs lack a node's role or its configuration."""
    unknown = {node.node for node in standings if node.state == "unknown"}
    with_leader = [node for node in standings if node.state == "running" and node.leader and not node.obstacle]
    lacks_lines = bool(unknown & newest.members) or any(not node.voters for node in leaders(with_leader))
    return lacks_lines and newest.is_majority(unknown | {node.node for node in with_leader})


def _working(run: Run, leader: Standing, members: list[Standing]) -> Ending:
    ts, reasons = run.end_ts, _reasons(members)
    if run.manifest and leader not in run.manifest.standings:
        ts = cover(run).end
        reasons += (f"That is according to the logs, because the status of {leader.node} was not collected.",)

    followers = [node.node for node in members if node is not leader and node.follows(leader)]
    summary = f"At {_time(ts)}, {leader.node} led term {leader.term}"
    if followers:
        summary += f", and {_name_followers(followers, len(members) - 1)} followed it"
    if problems := _problems(members, leader):
        summary += f"; {problems}"
    return Ending(state="working", ts=ts, summary=f"{summary}.", leader=leader.node, reasons=reasons)


def _name_followers(followers: list[str], others: int) -> str:
    if len(followers) < others or others == 1:
        return listed(in_order(followers))
    return "both other nodes" if others == 2 else f"all {others} other nodes"


def _split(run: Run, several: list[Standing]) -> Ending:
    names = listed(in_order(leader.node for leader in several))
    summary = f"At {_time(run.end_ts)}, the cluster was split: {names} each led a part that accepts writes."
    return Ending(state="down", ts=run.end_ts, summary=summary)


def _shut_down(run: Run, newest: Standing, members: list[LastWord]) -> Ending | None:
    """Describe a cluster whose last working majority was stopped on purpose. Pods that exist are meant to run."""
    has_pods = run.manifest and run.manifest.standings and not run.manifest.directory
    if has_pods:
        return None

    signs_s = {word.standing.node: unix_s(word.last_sign) for word in members if word.lost_leader and word.last_sign}
    end_s = max(signs_s.values(), default=0.0)
    stops = [word.last_line for word in members if word.is_shut_down and word.last_line]
    last_stops = {line.node: line for line in stops if signs_s[line.node] > end_s - _TOGETHER_S}
    first = min(last_stops.values(), key=unix_s, default=None)
    if not first or unix_s(first) > end_s + _TOGETHER_S or not newest.is_majority(last_stops):
        return None

    others = [word.standing for word in members if word.last_line and word.standing.node not in last_stops]
    without = f" without {listed(in_order(node.node for node in others))}" if others else ""
    summary = f"The cluster{without} had a leader until it was shut down at {_time(first.ts)}."
    return Ending(state="stopped", ts=first.ts, summary=summary, reasons=_reasons(others))


def _down(run: Run, newest: Standing, members: list[LastWord]) -> Ending:
    standings = [word.standing for word in members]
    leader = next(iter(leaders(standings)), None)
    since = "" if leader else _leaderless_since(run, members)

    if leader:
        outage = f"At {_time(run.end_ts)}, {leader.node} led term {leader.term}, but could not commit a write"
    else:
        outage = f"No leader since {_time(since)}" if since else f"No leader at {_time(run.end_ts)}"

    problems = _problems(standings, leader)
    if newest.is_majority({node.node for node in standings if not _problem(node, leader)}) and not leader:
        rest = f"{problems}; the others" if problems else "all nodes"
        problems = f"{rest} run, but none gets the votes of a majority"

    summary = f"{outage}: {problems or 'it lacks a majority'}."
    faults = (without_milliseconds(describe(fault)) for fault in active_faults(run))
    reasons = (*faults, *_reasons(standings), *_connection_errors(run, standings)[:1])
    return Ending(state="down", ts=since or run.end_ts, summary=summary, reasons=reasons)


def _connection_errors(run: Run, standings: list[Standing]) -> list[str]:
    """Quote the errors between running nodes that no connection has followed."""
    running = {node.node for node in standings if node.state == "running"}
    latest = {}
    for line in run.of(Event):
        if isinstance(line.event, PeerConnected | PeerUnresolved | PeerRejected):
            latest[line.node, line.event.peer] = line

    errors = (line for link, line in latest.items() if running.issuperset(link) and not has(line, PeerConnected))
    return [printable(f"{line.node} {sentence(line.raw).removesuffix('.')}.", _REASON_LENGTH_MAX) for line in errors]


def _leaderless_since(run: Run, members: list[LastWord]) -> str:
    """When the last node lost its leader; "" if some may have worked on, unseen by those that still run."""
    running = {word.standing.node for word in members if word.standing.state == "running" and word.lost_leader}
    vanished = {word.standing.node: word.standing for word in members if word.standing.leader}
    with_end = {node.node for node in cover(run).nodes if all(gap.end for gap in node.gaps)}
    if not running or any(word.standing.node not in with_end for word in members):
        return ""
    if any(node.unheard & running for node in vanished.values()):
        return ""

    losses = (line for line in run.of(PeerLost) if line.event.peer in vanished)
    since = max(line.ts for line in (*losses, *(word.last_sign for word in members)) if line)
    return since if since <= run.end_ts else ""  # the logs are read after the statuses, so they may go further


def _problems(members: list[Standing], leader: Standing | None) -> str:
    """Name the nodes that cannot help to commit a write: "a and b are not running; c has a full disk"."""
    nodes_with = defaultdict(list)
    for node in members:
        if problem := _problem(node, leader):
            nodes_with[problem].append(node.node)

    clauses = (f"{listed(in_order(nodes))} {many if nodes[1:] else one}" for (one, many), nodes in nodes_with.items())
    return "; ".join(clauses)


def _problem(node: Standing, leader: Standing | None) -> tuple[str, str] | None:
    """What is wrong with the node, in the singular and in the plural."""
    if node.state == "down":
        return "is not running", "are not running"
    if node.state == "unresponsive":
        return "does not respond", "do not respond"
    if node.state == "unknown":
        return "is in an unknown state", "are in an unknown state"
    if node.obstacle:
        return f"has {node.obstacle}", f"each have {node.obstacle}"
    if leader and not node.follows(leader):
        return "has no contact with it", "have no contact with it"
    if not leader and not node.voters and not node.leader:
        return "has no data", "have no data"
    return None


def _reasons(members: Iterable[Standing]) -> tuple[str, ...]:
    return tuple(printable(text, _REASON_LENGTH_MAX) for text in _shared_reasons(members))


def _shared_reasons(members: Iterable[Standing]) -> Iterator[str]:
    nodes_with = defaultdict(list)
    for node in members:
        nodes_with[node.reason].append(node.node)
    return (f"{listed(in_order(nodes))}: {reason}" for reason, nodes in nodes_with.items() if reason)


def _time(ts: str) -> str:
    return without_milliseconds(clock(ts))
