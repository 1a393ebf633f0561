"""Short node logs. Unless an event has `at_s`, its line number is also its time in seconds."""

import json

from raftlab.verdict.facts import Run
from raftlab.verdict.reading.gather import read_node_log
from raftlab.verdict.words import utc


def log(node, *events):
    lines = []
    for number, fields in enumerate(events, start=1):
        line = {"ts": utc(fields.get("at_s", number)), "level": "info", "node": node, **fields}
        lines.append((f"{node}.log:{number}", json.dumps(line)))
    return read_node_log(node, lines)


def logs(**events_by_node):
    return Run(logs=[log(node, *events) for node, events in events_by_node.items()])


def event(name, term, **fields):
    return {"event": name, "term": term, **fields}


def started(term=0, **fields):
    identity = {"version": "1", "cluster_id": "c", "incarnation": "disk", "members": []}
    state = {"last_log_index": 0, "last_log_term": 0, "snapshot_index": 0}
    return event("node_started", term, **(identity | state | fields))


def follows(term, leader="", **fields):
    return event("became_follower", term, leader_id=leader, **fields)


def campaigns(term):
    return event("became_candidate", term, last_log_index=0, last_log_term=0, transfer=False)


def votes(term, candidate):
    return event("vote_granted", term, candidate_id=candidate)


def leads(term, last=(0, 0), commit_index=0, voters=(), **fields):
    """`last` is the index and the term of its last entry."""
    position = {"last_log_index": last[0], "last_log_term": last[1], "commit_index": commit_index}
    return event("became_leader", term, votes=voters, **position, **fields)


def steps_down(term, last_log_index):
    return event("stepped_down", term, reason="higher_term", last_log_index=last_log_index)


def applies(term, index, entry_term=1, digest="same", name="applied", **fields):
    return event(name, term, index=index, entry_term=entry_term, digest=digest, **fields)


def truncates(term, first_index, last_index, commit_index=0):
    return event("log_truncated", term, first_index=first_index, last_index=last_index, commit_index=commit_index)


def places(checked):
    """For each violation, the node and the entry that it names, and the lines that prove it."""
    assert all(found.what for found in checked.violations), "a violation must say what happened"
    return [(found.node, found.index, " ".join(found.evidence)) for found in checked.violations]
