"""What became of the nodes' logs and configurations."""

from collections.abc import Iterator

from raft_zmq import events
from raftlab.verdict.explaining.answers.scene import Scene
from raftlab.verdict.explaining.episodes.episode import Statement, as_logged, claim
from raftlab.verdict.explaining.episodes.restarts import how_it_ended
from raftlab.verdict.explaining.episodes.writes import last_agreement
from raftlab.verdict.facts import Note
from raftlab.verdict.parsers.node_events import Line
from raftlab.verdict.words import clock, entry, in_order, listed


def deletion(scene: Scene) -> Iterator[Statement]:
    """Tell the first deletion of entries, and that it was safe if the logs prove it.

    If another entry is committed at the first index, neither the deleted one nor any after it ever was (§5.3). Only a
    run that has passed shows that no node committed other entries than the one that is quoted.
    """
    for line in scene.of_its_nodes(events.LogTruncated)[:1]:
        first, last, terms = line.event.first_index, line.event.last_index, dict(line.event.terms)
        applied = (each for each in scene.record.run.of(events.Applied) if each.event.index == first)
        instead = min(applied, key=lambda each: each.ts, default=None)

        if scene.record.verdict.ok and instead and first in terms and instead.event.entry_term != terms[first]:
            deleted = f"{line.node} deleted its {_entries(first, last)} in favor of the new leader's log"
            never = "it was" if first == last else "they were"
            yield claim(f"{deleted}, which was safe because {never} never committed.", line, instead)
        else:
            yield as_logged(line)


def inherited_entries(scene: Scene) -> Iterator[Statement]:
    """Tell how a new leader committed the entries of earlier terms (§5.4.2).

    Only simulated nodes log each advance of their commit index, which shows that there was no earlier one.
    """
    for won in [] if scene.has_gaps else scene.of(events.BecameLeader):
        known, last = won.event.commit_index, won.event.last_log_index
        as_leader = [line for line in scene.of(events.Applied) if (line.node, line.term) == (won.node, won.term)]
        commits = [line for line in as_leader if line.event.index > known]
        own = next((line for line in commits if line.event.entry_term == won.term), None)

        if known < last and own:
            old = _entries(known + 1, last)
            how = "only together with" if scene.record.run.simulated and own is commits[0] else "and"
            inherited = f"{won.node} won term {won.term}, and inherited {old}, not yet known to be committed."
            log = f"had a log up to {entry(last, won.event.last_log_term)}, and the commit index {known}"
            notes = (Note(won.ts, won.node, log),)
            yield Statement(won.ts, inherited, (won,), notes, logs_until=_applied_by_majority_ts(scene, own))
            yield claim(f"It committed {old} {how} entry {last + 1}, the first of its own term.", own)


def _applied_by_majority_ts(scene: Scene, commit: Line[events.Applied]) -> str:
    """When a majority had logged that it applied the leader's commit; the time of the commit if it never did."""
    nodes = set()
    for line in scene.of(events.Applied):
        if line.event.index >= commit.event.index:
            nodes.add(line.node)
        if 2 * len(nodes) > len(scene.record.run.logs):
            return line.ts
    return commit.ts


def _entries(first: int, last: int) -> str:
    return f"entry {first}" if first == last else f"entries {first} to {last}"


def restart(scene: Scene) -> Iterator[Statement]:
    """Say where the logs of the restarted nodes ended."""
    starts = {line.node: line for line in scene.of_its_nodes(events.NodeStarted) if line.event.last_log_index}
    if nodes := in_order(starts):
        ends = [starts[node].event.last_log_index for node in nodes]
        until = f"entry {ends[0]}" if len(set(ends)) == 1 else f"entries {listed(ends)}"
        logs = "the logs on their disks" if nodes[1:] else "the log on its disk"
        yield claim(f"{listed(nodes)} restarted with {logs}, up to {until}.", *starts.values())


def error_exit(scene: Scene) -> list[Statement]:
    stops = [line for line in scene.of(events.NodeStopped) if not line.event.reason.startswith("SIG")]
    return [claim(f"{line.node} {how_it_ended(line)}.", line) for line in stops[:1]]


def snapshot_taken(scene: Scene) -> list[Statement]:
    return [as_logged(line) for line in scene.of_its_nodes(events.SnapshotTaken)[:1]]


def snapshot_installed(scene: Scene) -> Iterator[Statement]:
    for line in scene.of_its_nodes(events.SnapshotInstalled)[:1]:
        yield claim(f"{line.node} caught up to entry {line.event.index} by installing the leader's snapshot.", line)


def agreement(scene: Scene) -> Iterator[Statement]:
    return last_agreement(scene.record.run)


def member_changes(scene: Scene) -> list[Statement]:
    return scene.claims_of(scene.record.member_changes)


def missed_member_change(scene: Scene) -> Iterator[Statement]:
    """Tell the last change of members during a fault, and when the fault's node learned of it."""
    for change in member_changes(scene)[-1:]:
        for line in scene.of_its_nodes(events.MembershipChanged):
            if line.event.index == change.lines[0].raw["index"] and change.ts < scene.fault_end <= line.ts:
                yield change
                yield claim(f"{line.node} learned of that only after its fault had ended, at {clock(line.ts)}.", line)
