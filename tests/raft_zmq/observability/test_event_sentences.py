"""Every log event has a sentence, which uses only fields of that event."""

import string

import msgspec
import pytest

from raft_zmq.events import EVENTS
from raft_zmq.sentences import sentence


@pytest.mark.parametrize("event", EVENTS)
def test_words_use_existing_fields(event: str) -> None:
    words = EVENTS[event].words
    fields = {field.name for field in msgspec.structs.fields(EVENTS[event])}
    assert words
    assert {name for _, name, _, _ in string.Formatter().parse(words) if name} <= fields | {"term", "log"}


@pytest.mark.parametrize(
    ("event", "text"),
    [
        (
            {"event": "became_leader", "term": 3, "votes": ["n1", "n2"]},
            "became leader of term 3 with the votes of n1, n2",
        ),
        ({"event": "stepped_down", "term": 3, "reason": "no_quorum"}, "stepped down as leader of term 3: no quorum"),
        (
            {"event": "log_truncated", "first_index": 13, "last_index": 13},
            "deleted entry 13",
        ),
        (
            {"event": "log_truncated", "first_index": 6, "last_index": 18},
            "deleted entries 6 to 18",
        ),
        ({"event": "node_stopped"}, "stopped: ?"),
        ({"event": "fault_injected", "kind": "kill", "peers": []}, "has an injected fault: kill"),
        ({"event": "fault_injected", "kind": "delay", "peers": ["n2"]}, "has an injected fault: delay toward n2"),
        ({"event": "slow_disk", "sync_s": 0.2909106770002836}, "has a slow disk: a sync took 0.291 s"),
        ({"event": "of_tomorrow", "node": "n1", "size": 3}, "of_tomorrow: size 3"),
    ],
)
def test_sentence(event: dict[str, object], text: str) -> None:
    assert sentence(event) == text


@pytest.mark.parametrize(
    ("terms", "leader_term", "ending"),
    [
        ([[6, 2]], 4, "(term 2) because of a conflict with the leader's entry 6 (term 4)"),
        ([[6, 2]], 2, "(term 2), although the leader's entry 6 also has term 2"),
        ([[6, 2], [8, 3]], 0, "(terms 2 to 3)"),
    ],
)
def test_deletion_claims_a_conflict_only_if_the_terms_differ(terms, leader_term, ending):
    event = {"event": "log_truncated", "first_index": 6, "last_index": 9, "terms": terms, "leader_term": leader_term}
    assert sentence(event) == f"deleted entries 6 to 9 {ending}"


@pytest.mark.parametrize(
    ("fields", "ending"),
    [
        ({"reason": ""}, "a vote in term 5"),
        ({"reason": "voted", "voted_for": "n3"}, "a vote in term 5: it has already voted for n3"),
        ({"reason": "term", "term": 6, "pre_vote": True}, "a pre-vote for term 5: it is already in term 6"),
        (
            {"reason": "log", "pre_vote": True, "candidate_term": 0},
            "a pre-vote: n2's log ends at entry 9 (term 3), and its own at entry 7 (term 4)",
        ),
    ],
)
def test_refusal_gives_its_reason(fields, ending):
    logs = {"candidate_log_index": 9, "candidate_log_term": 3, "last_log_index": 7, "last_log_term": 4}
    event = {"event": "vote_refused", "candidate_id": "n2", "candidate_term": 5, **logs, **fields}
    assert sentence(event) == f"refused n2 {ending}"


@pytest.mark.parametrize(
    ("kind", "duration_s", "verb"), [("partition", 0.001, "ended"), ("partition", 0.02, "has"), ("kill", 0.001, "has")]
)
def test_end_of_a_fault_in_the_log_of_an_earlier_release(kind, duration_s, verb):
    event = {"event": "fault_injected", "kind": kind, "duration_s": duration_s}
    assert sentence(event) == f"{verb} an injected fault: {kind}"
