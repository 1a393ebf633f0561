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
            "deleted entry 13, which conflicts with the leader's log",
        ),
        (
            {"event": "log_truncated", "first_index": 6, "last_index": 18},
            "deleted entries 6 to 18, which conflict with the leader's log",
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
