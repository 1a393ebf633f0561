"""What the logs of real nodes show about their entries."""

from raft_zmq import events
from raft_zmq.node import digest_log


def digests(node) -> dict[int, str]:
    return {event.index: event.digest for event in node.logged(events.Applied)}


def write(cluster, count: int, pause_s: float = 0.0) -> None:
    with cluster.client() as client:
        for number in range(count):
            client.put(b"key", b"%d" % number)
            cluster.run_for(pause_s)


def test_all_nodes_log_the_last_entry_once_when_writes_pause(simulate):
    cluster = simulate()
    write(cluster, 20)
    cluster.run_for(1)
    last = cluster["n1"].status
    assert [digests(node).get(last.last_applied) for node in cluster] == [last.digest] * 3

    cluster.run_for(3)
    assert len(cluster["n1"].logged(events.Applied)) == len(digests(cluster["n1"]))


def test_a_node_that_missed_an_election_logs_the_same_digests_for_it(simulate):
    cluster = simulate()
    write(cluster, 20)
    old_leader = cluster["n1"].status.leader_id
    cluster.kill(old_leader)
    write(cluster, 5)
    cluster.start(old_leader)
    cluster.run_for(1)

    leader = cluster[cluster["n1"].status.leader_id]
    last_old_index = leader.logged(events.BecameLeader)[-1].last_log_index
    for index in (last_old_index, last_old_index + 1):
        assert len({digests(node)[index] for node in cluster}) == 1


def test_occasional_writes_do_not_each_cause_a_line(simulate):
    cluster = simulate(1)
    write(cluster, 100, pause_s=0.7)
    assert len(digests(cluster["n1"])) < 50

    cluster.run_for(digest_log.LONG_IDLE_S + 1)
    assert max(digests(cluster["n1"])) == cluster["n1"].status.last_applied
