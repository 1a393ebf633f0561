"""All disks return from copies that were taken seconds apart (rule 41)."""

import re
import shlex

from raft_zmq import events


def copy_in_turn(cluster, value=b""):
    """Copy each disk after another write, whose key is the node's name."""
    copies = {}
    for node in cluster:
        cluster.put(node.name.encode(), value)
        cluster.run_for(1.0)
        copies[node.name] = node.disk.copy_files()
    return copies


def put_back(cluster, copies):
    cluster.kill(*cluster.nodes)
    for name, files in copies.items():
        cluster[name].disk.replace_files(files)
        for forget in cluster[name].after_old_copy:
            forget(cluster[name], cluster[name].logged(events.NodeStarted)[-1].incarnation)


def follow_advice(cluster):
    """Run the last command that `status` names."""
    status = " ".join(cluster.raftctl("status").output.split())
    assert "No majority" in status
    assert "restore" not in status
    cluster.succeed(*shlex.split(re.findall("`raftctl (.*?)`", status)[-1]), "--yes")


def test_stale_nodes_catch_up_on_their_own_disks(simulate):
    cluster = simulate()
    disks = [node.status.incarnation for node in cluster]
    put_back(cluster, copy_in_turn(cluster))
    cluster.start(*cluster.nodes)
    cluster.wait_for_voters()
    assert [node.status.incarnation for node in cluster] == disks
    cluster.kill("n3")
    assert cluster.get(b"n3") == b""


def test_no_recovery_is_advised_while_stale_nodes_catch_up(simulate):
    cluster = simulate()
    put_back(cluster, copy_in_turn(cluster, bytes(500_000)))
    cluster.set_bandwidth("n3", 1 << 20)
    cluster.start(*cluster.nodes)
    cluster.run_until(lambda: all(node.status.leader_id for node in cluster))

    assert "recover" not in cluster.succeed("status")
    assert cluster.raftctl("recover", "--yes").failed(2, "does not need recovery")
    cluster.wait_for_voters()
    assert cluster.get(b"n3") == bytes(500_000)


def test_status_shows_the_way_out_if_a_voter_is_lost(simulate):
    cluster = simulate()
    put_back(cluster, copy_in_turn(cluster))
    cluster.start("n2", "n3")
    cluster.run_for(5.0)
    assert not cluster.current_leader()
    follow_advice(cluster)
    assert cluster.get(b"n3") == b""


def test_status_shows_the_way_out_if_no_disk_has_a_witnessed_write(simulate):
    """n3 is copied last, while it catches up. It has heard of the last write, but does not have it yet."""
    cluster = simulate()
    cluster.transfer("n1")
    copies = copy_in_turn(cluster)
    cluster.set_bandwidth("n3", 1 << 20)
    cluster.kill("n3")
    for number in range(8):
        cluster.put(b"lost %d" % number, bytes(500_000))
    cluster.run_for(1.0)
    cluster.start("n3")
    cluster.run_for(1.5)
    put_back(cluster, copies | {"n3": cluster["n3"].disk.copy_files()})
    cluster.start(*cluster.nodes)
    cluster.run_for(5.0)
    assert not cluster.current_leader()
    follow_advice(cluster)
    assert (cluster.get(b"n3"), cluster.get(b"lost 7")) == (b"", None)
