"""A story's picture shows its subject: who really leads, and what became of the requests."""

import pytest
from msgspec.structs import replace

from raftlab.verdict.check import check_run
from raftlab.verdict.report.picture import draw
from raftlab.verdict.report.requests import notable_requests
from raftlab.verdict.report.states import NodeState, with_stale_leaders
from raftlab.verdict.report.timeline import begin_s, build_timeline
from tests.raftlab.verdict.report.faulty_samples import put, read
from tests.raftlab.verdict.verify_samples import Sample


@pytest.mark.parametrize(
    ("other", "roles"),
    [
        ([(3, "leader", 3)], [(2, "leader"), (3, "stale_leader"), (5, "follower")]),
        ([(3, "leader", 3), (4, "down", 3)], [(2, "leader"), (3, "stale_leader"), (5, "follower")]),
        ([(1, "leader", 3)], [(2, "stale_leader"), (5, "follower")]),
        ([(3, "leader", 2)], [(2, "leader"), (5, "follower")]),
        ([(3, "candidate", 3), (6, "leader", 3)], [(2, "leader"), (5, "follower")]),
        ([(0, "leader", 9), (1, "stopped", 9)], [(2, "leader"), (5, "follower")]),
    ],
    ids=["replaced", "successor fails", "late votes", "split brain", "steps down first", "earlier cluster"],
)
def test_leader_is_stale_once_a_later_term_has_a_leader(other, roles):
    nodes = [[(2, "leader", 2), (5, "follower", 3)], other]
    own, _ = with_stale_leaders([[NodeState(at=at, role=role, term=term) for at, role, term in node] for node in nodes])
    assert [(state.at, state.role) for state in own] == roles


def test_requests_without_success_are_counted_even_if_the_timeline_has_a_sample(tmp_path, monkeypatch):
    monkeypatch.setattr("raftlab.verdict.report.selection.DRAWN_MAX", 2)
    sample = Sample()
    rejected = replace(put("b", 2.5, 2.6), result="fail", node="raft-1")
    in_flight_at_the_end = put("c", 20, None)
    sample.operations = [put("a", 1.5, 1.6), put("a", 2, None), rejected, put("a", 3, None), in_flight_at_the_end]
    run = read(sample, tmp_path)
    verdict = check_run(run)
    timeline = build_timeline(tmp_path, run, verdict)

    picture = draw(timeline, (0, 30), [], None, notable_requests(run, timeline, begin_s(verdict)))

    assert [(row.node, row.text) for row in picture.requests] == [
        ("", "2 writes got no response"),
        ("raft-1", "1 write to raft-1 failed"),
    ]
