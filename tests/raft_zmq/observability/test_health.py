"""Sentences about the health of a cluster."""

import msgspec
import pytest

from raft_zmq.observability.health import health
from raft_zmq.wire.client_messages import NodeStatus, RevokedClients
from tests.raft_zmq.node_status import STATUS


def survey(
    silent: tuple[str, ...] = (), names: tuple[str, ...] = ("n1", "n2", "n3"), **more: object
) -> list[NodeStatus]:
    """The status of each node that responds; `more` are further fields."""
    fields = {"role": "follower", "voters": names, "peers": (), **more}
    return [msgspec.structs.replace(STATUS, node_id=name, **fields) for name in names if name not in silent]


FIVE = ("n1", "n2", "n3", "n4", "n5")
REMOVE = "If a node is permanently lost, run `raftctl members remove NODE`."


@pytest.mark.parametrize(
    ("nodes", "start"),
    [
        (survey(), "3 of 3 voters responding. The cluster tolerates 1 failure."),
        (survey(names=FIVE), "5 of 5 voters responding. The cluster tolerates 2 failures."),
        (survey(("n2",)), f"2 of 3 voters responding. The cluster tolerates no failures. Start n2. {REMOVE}"),
        (survey(("n1", "n3"), leader_id=""), "No majority: 1 of 3 voters responding; 1 more must respond before"),
        (survey(("n1",), leader_id=""), "No leader (2 of 3 voters responding)"),
        (survey(("n2", "n3"), outgoing=("n1",)), "No majority"),  # a change needs both majorities
        (
            survey(voters=()),
            "Not in a cluster: n1, n2, n3. If the cluster has never run, start it with `raftctl init`.",
        ),
    ],
)
def test_first_problem_of_a_cluster(nodes, start):
    (line,) = health(nodes)
    assert line.startswith(start)


def test_voters_come_from_the_newest_leader():
    nodes = survey()
    leader = msgspec.structs.replace(nodes[0], role="leader", term=9, voters=FIVE)
    found = f"3 of 5 voters responding. The cluster tolerates no failures. Start n4 and n5. {REMOVE}"
    assert health([leader, *nodes[1:]]) == [found]


def test_node_of_another_cluster_does_not_count():
    """It responds to clients, but not to the leader."""
    leader, *others = survey()
    leader = msgspec.structs.replace(leader, role="leader", peers=STATUS.peers)
    (line,) = health([leader, *others])
    assert line.startswith(
        "2 of 3 voters responding. The cluster tolerates no failures. n3: running, but not connected"
    )


def test_full_memory_and_disk_are_shown():
    lines = health(survey(("n2", "n3"), memory="full", memory_bytes=800 << 20, memory_limit_bytes=1 << 30, disk="full"))
    assert lines[1].startswith("n1: memory is full (800 of 1024 MiB in use)")
    assert lines[2].startswith("n1: the disk is full")


def test_a_voter_with_other_keys_needs_no_start():
    """It runs, but rejects the keys of the client and of the other nodes."""
    majority, keys = health(survey(("n2",), other_keys=("n2",)))
    assert majority == "2 of 3 voters responding. The cluster tolerates no failures."
    assert keys.startswith("Mismatched keys: n2. All nodes need the same `cluster.secret`")
    lost, _ = health(survey(("n2", "n3"), other_keys=("n2",), leader_id=""))
    assert lost.endswith("Start n3, or repair the network.")


def test_a_mistake_in_the_keys_folder_is_shown():
    """A client could still have access that its operator has revoked."""
    assert health(survey(invalid_keys=True))[1].startswith(
        "Invalid keys directory: n1, n2, n3. The old keys and clients"
    )


def test_different_data_is_reported():
    first, second, third = survey()
    other = msgspec.structs.replace(second, digest="f" * 16)
    assert health([first, other, third])[1].startswith("Diverged data: n2 and n1 have")
    behind = msgspec.structs.replace(other, last_applied=other.last_applied - 1)
    assert len(health([first, behind, third])) == 1


def test_second_cluster_is_reported():
    nodes = survey()
    other = msgspec.structs.replace(nodes[0], node_id="n4", bootstrap_id="another", digest="f" * 16)
    lines = health([*nodes, other])
    assert [line.split(" belong")[0] for line in lines[1:]] == ["Two clusters: n4 and n1"]


def test_a_voter_of_a_second_cluster_has_no_problem_with_the_network():
    """`raftctl init` has started a new cluster on n1 and n2, because they lost their disks."""
    leader, second, third = survey()
    leader = msgspec.structs.replace(leader, role="leader", peers=STATUS.peers, bootstrap_id="new")
    second = msgspec.structs.replace(second, bootstrap_id="new")
    majority, clusters = health([leader, second, msgspec.structs.replace(third, bootstrap_id="old", last_applied=1)])
    assert majority == "2 of 3 voters responding. The cluster tolerates no failures."
    assert clusters.startswith("Two clusters: n3 and n1")


def test_outdated_node_does_not_count():
    """Its cluster was recovered from the data of n1, in a lower term."""
    recovered, second, third = survey()
    second, third = (msgspec.structs.replace(node, outdated=True, term=99) for node in (second, third))
    recovered = msgspec.structs.replace(recovered, voters=("n1",))
    majority, outdated = health([recovered, second, third])
    assert majority.startswith("1 of 1 voters responding.")
    assert outdated.startswith("n2, n3: outdated data")
    assert len(health([second, third])) == 1


def test_outdated_voter_needs_no_start():
    *current, old = survey()
    majority, _ = health([*current, msgspec.structs.replace(old, outdated=True)])
    assert majority == "2 of 3 voters responding. The cluster tolerates no failures."


def test_nodes_outside_a_cluster_are_named():
    nodes = survey()
    new = msgspec.structs.replace(nodes[1], node_id="n4", voters=())
    removed = msgspec.structs.replace(nodes[1], node_id="n5")
    assert health([*nodes, new, removed])[1:] == ["Not in a cluster: n4, n5. Add it with `raftctl members add`."]


def test_member_with_an_empty_disk_has_no_vote():
    *wiped, last = (msgspec.structs.replace(status, leader_id="") for status in survey())
    wiped = [msgspec.structs.replace(status, voters=(), last_log_index=0) for status in wiped]
    majority, disks = health([*wiped, last])
    assert majority.startswith("No majority: n1, n2 lost their data.")
    assert disks.startswith("Empty disk: n1, n2.")


NEW_DISK_OF_N2 = {"n1": STATUS.incarnation, "n2": "lost", "n3": STATUS.incarnation}


def test_member_that_has_received_data_on_a_new_disk_has_no_vote_yet():
    majority, disks = health(survey(voter_incarnations=NEW_DISK_OF_N2))
    assert majority == "3 of 3 voters responding. The cluster tolerates no failures."
    assert disks.startswith("New disk: n2.")

    majority, _ = health(survey(("n3",), voter_incarnations=NEW_DISK_OF_N2, leader_id=""))
    assert majority.startswith("No majority")


@pytest.mark.parametrize(
    ("can_lead", "recorded", "tolerated"), [(False, {}, "no failures"), (True, NEW_DISK_OF_N2, "1 failure")]
)
def test_leader_knows_best_which_disk_replies(can_lead, recorded, tolerated):
    leader, *others = survey(voter_incarnations=recorded, data_format=3)
    peer = msgspec.structs.replace(STATUS.peers[0], can_lead=can_lead)
    leader = msgspec.structs.replace(leader, role="leader", peers=(peer,))
    assert health([leader, *others])[0].endswith(f"tolerates {tolerated}.")


def test_node_of_another_cluster_makes_no_majority():
    first, second = survey(("n3",), leader_id="", bootstrap_id="b")
    second = msgspec.structs.replace(second, bootstrap_id="other", term=1)
    assert health([first, second])[0].startswith("No majority")


def test_removed_nodes_with_empty_disks_lost_no_data():
    """n3 was removed, then all nodes got empty disks except n4, which still knows the voters."""
    *wiped, last = (msgspec.structs.replace(status, leader_id="") for status in survey(names=("n1", "n2", "n3", "n4")))
    wiped = [msgspec.structs.replace(status, voters=(), last_log_index=0) for status in wiped]
    last = msgspec.structs.replace(last, voters=("n1", "n2", "n4"))
    assert health([*wiped, last])[0].startswith("No majority: n1, n2 lost their data.")


def test_no_response_gives_no_sentence():
    assert health(survey(("n1", "n2", "n3"))) == []


@pytest.mark.parametrize(
    ("data_format", "remedy"),
    [(3, "until you run `raftctl finalize`."), (4, "until a leader has recorded the revocation.")],
)
def test_revocation_that_is_only_in_the_files(data_format, remedy):
    line = health(survey(data_format=data_format, revoked=RevokedClients(unrecorded=("shop",))))[-1]
    assert line.startswith("Revocation not final: shop.")
    assert line.endswith(remedy)


def test_recorded_revocation_is_no_problem():
    assert health(survey(revoked=RevokedClients(recorded=("shop",)))) == health(survey())


def test_stale_voters_wait_only_for_the_absent_one():
    majority, _ = health(survey(("n3",), stale_data=True, leader_id=""))
    assert majority.startswith("No majority: 2 of 3 voters responding; 1 more must respond")
