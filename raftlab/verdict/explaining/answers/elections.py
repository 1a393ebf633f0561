"""Who led, and why the other candidates lost."""

from collections import Counter
from collections.abc import Iterator

from raft_zmq import events
from raftlab.verdict.explaining.answers.scene import Scene
from raftlab.verdict.explaining.episodes.episode import Statement, claim
from raftlab.verdict.inferences.logged_faults import kills_of
from raftlab.verdict.parsers.node_events import has
from raftlab.verdict.times import unix_s
from raftlab.verdict.words import clock, in_order, listed

WHY_IT_STEPPED_DOWN = {
    "no_quorum": "could not reach a majority",
    "higher_term": "learned of a newer term",
    "removed": "had removed itself",
}


def new_leader(scene: Scene) -> list[Statement]:
    """Tell the last election before the next fault."""
    changes = [told for told in scene.claims_of(scene.record.leader_changes) if told.ts < scene.next_fault]
    return [told for told in changes if not has(told.lines[0], events.SteppedDown)][-1:]


def same_leader(scene: Scene) -> Iterator[Statement]:
    """Say that the leader kept its role. No line shows that nothing changed, so this needs complete logs."""
    won, end, record = scene.leader, scene.chapter.end, scene.record
    if not won or scene.has_gaps or any(won.ts < later.ts <= end for later in record.elections):
        return

    since = (line.event for line in record.lines if line.node == won.node and won.ts < line.ts <= end)
    has_ended = any(isinstance(event, events.SteppedDown | events.NodeStarted | events.NodeStopped) for event in since)
    was_killed = any(node == won.node and won.ts < ts <= end for node, ts in kills_of(record.run))
    if not has_ended and not was_killed:
        yield Statement(end, f"{won.node} remained the leader of term {won.term} throughout.", (won,))


def step_down(scene: Scene) -> Iterator[Statement]:
    for line in scene.of(events.SteppedDown):
        if scene.leader and line.term == scene.leader.term and (why := WHY_IT_STEPPED_DOWN.get(line.event.reason)):
            yield claim(f"The old leader {line.node} {why}, and stepped down at {clock(line.ts)}.", line)


def old_leader_follows(scene: Scene) -> Iterator[Statement]:
    for line in scene.of(events.LeaderElected):
        if scene.leader and scene.leader.node == line.node != line.event.leader_id:
            learned = f"learned of term {line.term} at {clock(line.ts)}"
            yield claim(f"The old leader {line.node} {learned}, and followed {line.event.leader_id}.", line)


def split_vote(scene: Scene) -> Iterator[Statement]:
    """Tell a term in which none of several candidates got enough votes, and then the election that followed."""
    for won in [] if scene.has_gaps else scene.of(events.BecameLeader):
        term = won.term - 1
        rivals = [line for line in scene.of(events.BecameCandidate) if line.term == term]
        votes = [line for line in scene.record.run.of(events.VoteGranted) if line.term == term]
        most_votes = 1 + max(Counter(line.event.candidate_id for line in votes).values(), default=0)
        has_winner = any(line.term == term for line in scene.record.elections)

        if rivals[1:] and most_votes < len(won.event.votes) and not has_winner:
            names = listed(in_order(line.node for line in rivals))
            yield claim(f"{names} split the votes of term {term}, so nobody won it.", *rivals, *votes)
            yield claim(f"{won.node} won term {won.term}, {unix_s(won) - unix_s(rivals[0]):.1f} s later.", won)


def beaten_rivals(scene: Scene) -> Iterator[Statement]:
    """Name the candidates of the last election, if there were several."""
    for won in scene.of(events.BecameLeader)[-1:]:
        rivals = [line for line in scene.of(events.BecameCandidate) if line.term == won.term]
        if rivals[1:]:
            yield claim(f"{listed(in_order(line.node for line in rivals))} competed for term {won.term}.", *rivals)


def refused_candidate(scene: Scene) -> Iterator[Statement]:
    """Say why a voter refused the request with which the situation's proof begins (§5.4.1)."""
    requests = {line.node: line for proof in scene.chapter.claims for line in proof.lines[:1]}
    for line in scene.of(events.VoteRefused):
        if line.event.reason == "log" and (request := requests.get(line.event.candidate_id)):
            yield claim(f"{line.node} refused to vote for {request.node}, whose log {_lag(line.event)}.", line, request)
            return


def _lag(refusal: events.VoteRefused) -> str:
    if refusal.candidate_log_term == refusal.last_log_term:
        return f"is shorter: it ends at entry {refusal.candidate_log_index}, not {refusal.last_log_index}"
    longer = "is longer, but " if refusal.candidate_log_index > refusal.last_log_index else ""
    return f"{longer}ends in an older term: {refusal.candidate_log_term}, not {refusal.last_log_term}"


def futile_pre_votes(scene: Scene) -> Iterator[Statement]:
    """Tell of a node that keeps timing out, but does not raise its term (thesis 9.6)."""
    for node in scene.nodes:
        requests = [line for line in scene.of(events.BecamePreCandidate) if line.node == node]
        if requests[1:] and requests[0].term == requests[-1].term:
            text = f"{node} kept timing out, but only requested pre-votes, and so stayed in term {requests[0].term}."
            yield claim(text, requests[0], requests[-1])
