"""A local node's log that lacks the clients' writes: was it truncated, or did the node miss them?"""

import pytest
from msgspec.structs import replace

from raftlab.verdict.facts import Histories
from raftlab.verdict.inferences.short_logs import why_short
from raftlab.verdict.parsers.evidence_file import LogFile, Manifest
from raftlab.verdict.parsers.standing import FULL_DISK, Standing
from tests.raftlab.experiments.operations import put
from tests.raftlab.verdict.logged import applies, event, logs, started

WRITES = applies(1, 8, at_s=20)
LEADER = Standing(node="a", state="running", term=1, leader="a")


def connects(at_s):
    return event("peer_connected", 1, peer="b", address="", at_s=at_s)


def loses(at_s):
    return event("peer_lost", 1, peer="b", address="", at_s=at_s)


def stops(at_s):
    return event("node_stopped", 1, reason="SIGTERM", at_s=at_s)


def has_gap(of_a, of_b, **standing):
    run = logs(a=[started(), connects(2), *of_a], b=[started(), applies(1, 1), *of_b])
    run.histories = Histories([put("a", at_s) for at_s in range(12, 20)])
    file = LogFile(path="b.log", pod="b", container="", role="node", state="", runs=())
    standings = LEADER, replace(LEADER, node="b", **standing)
    run.manifest = Manifest(directory="nodes", collected="", files=(file,), standings=standings)
    return bool(why_short(run, run.logs[1]))


@pytest.mark.parametrize(
    ("of_a", "of_b", "is_truncated"),
    [
        pytest.param([WRITES, loses(30)], [], True, id="exited long after the writes"),
        pytest.param([WRITES, stops(30)], [], True, id="outlived its peer"),
        pytest.param([loses(5), connects(9), WRITES, loses(30)], [stops(5)], True, id="restarted"),
        pytest.param([loses(5), WRITES, stops(30)], [], False, id="killed"),
        pytest.param([WRITES, loses(20.2), stops(30)], [], False, id="killed, noticed late"),
        pytest.param([started(at_s=9), WRITES, stops(30)], [], False, id="killed with its peer"),
        pytest.param([WRITES, loses(30.2)], [stops(30)], False, id="lagged until it was stopped"),
    ],
)
def test_log_is_truncated_if_the_node_stayed_connected(of_a, of_b, is_truncated):
    assert has_gap(of_a, of_b, state="down") == is_truncated


@pytest.mark.parametrize(
    ("standing", "is_truncated"),
    [({}, True), ({"leader": ""}, False), ({"obstacle": FULL_DISK}, False), ({"state": "unresponsive"}, False)],
)
def test_log_is_truncated_if_the_node_still_follows_the_leader(standing, is_truncated):
    assert has_gap([WRITES], [], **standing) == is_truncated
