"""If all voters respond, and one has every entry that any of them has witnessed, they elect it (rule 41)."""

import msgspec
import pytest

from raft_zmq.core import inputs
from raft_zmq.core.membership import Membership, encode
from raft_zmq.core.messages import AppendEntries, Entry, EntryKind, InstallSnapshot
from raft_zmq.events import BecameLeader, SyncedEntriesLost
from tests.raft_zmq.core.raft_group import Group
from tests.raft_zmq.core.raft_server import Server, append, log, logged, members, vote, witnessing

NAMES = ("n1", "n2", "n3", "n4", "n5")
WRITES = 4  # between two copies


def copied_in_turn(group):
    """Copy the disks while n1 leads and commits. The last writes are too recent to have a witness."""
    group.elect("n1")
    copies = {}
    for name in group.servers:
        group.propose(b"witnessed")
        group.run(1.0)
        group.propose(*[b"recent"] * (WRITES - 1))
        group.await_agreement()
        copies[name] = group[name].stored()
    return copies


def restored(size=3, **config):
    """A group whose last server has the newest copy."""
    group = Group(*NAMES[:size], **config)
    copies = copied_in_turn(group)
    for name in copies:
        group.stop(name)
    group.run(0.1)  # no message survives
    for name, copy in copies.items():
        group.start(name, copy)
    return group


def has_given_up_a_disk(group):
    return any(logged(server, SyncedEntriesLost) for server in group.servers.values())


@pytest.mark.parametrize("pre_vote", [False, True])
@pytest.mark.parametrize("size", [1, 2, 3, 4, 5])
def test_all_voters_elect_the_newest_copy(size, pre_vote):
    group = restored(size, pre_vote=pre_vote)
    assert group.await_leader().node_id == NAMES[size - 1]
    group.await_agreement()
    assert len(group["n1"].commands()) == size * WRITES
    assert not has_given_up_a_disk(group)


def test_stale_voters_are_a_majority_once_they_have_caught_up():
    group = restored()
    group.await_agreement()
    group.stop("n3")
    assert len(group.await_leader("n1", "n2").commands()) == 3 * WRITES


@pytest.mark.parametrize("pre_vote", [False, True])
@pytest.mark.parametrize("absent", NAMES)
def test_stale_votes_do_not_count_while_any_voter_is_absent(absent, pre_vote):
    """Its disk may hold later entries, or a vote in the same term."""
    group = restored(5, pre_vote=pre_vote)
    group.stop(absent)
    group.run(5.0)
    assert not any(logged(server, BecameLeader) for name, server in group.servers.items() if name != absent)
    assert not pre_vote or group["n5"].term == 1


def test_empty_disk_does_not_stand_in_for_a_voter():
    group = restored()
    group.start("n1", incarnation="new")
    group.run(5.0)
    assert group.leader() is None


def test_nobody_is_elected_if_no_disk_has_a_witnessed_entry():
    group = restored()
    witness = witnessing(vote(1, granted=False), n1=(1, group["n3"].raft.log.last_index + 1))
    group.step("n2", inputs.Received("n1", "", witness))
    group.run(5.0)
    assert group.leader() is None
    assert not has_given_up_a_disk(group)


def test_leader_that_fails_at_once_loses_none_of_its_entries():
    """The others then hold every witnessed entry, but not the last writes, which only the leader's copy has."""
    group = restored(append_bytes_max=1)
    last_index = group["n3"].raft.log.last_index
    group.lost = lambda _sender, _to, message: (
        isinstance(message, AppendEntries) and any(entry.index >= last_index for entry in message.entries)
    )
    group.run_until(lambda: group["n1"].raft.log.last_index == group["n2"].raft.log.last_index == last_index - 1)
    group.stop("n3")
    group.heal()
    group.restart("n1")
    group.restart("n2")
    group.run(5.0)
    assert group.leader() is None

    group.restart("n3")
    assert len(group.await_leader().commands()) == 3 * WRITES


def test_joint_configuration_needs_the_old_voters_too():
    joint = Membership(voters=members("n1", "n2", "n3"), outgoing=members("n1", "n2", "n4"), learners=members("n5"))
    server = Server(term=1, entries=[Entry(1, 1, EntryKind.CONFIGURATION, encode(joint))])
    server.campaign()
    stale_vote = witnessing(vote(2, last=(0, 0)), n2=(1, 1), n3=(1, 1), n4=(1, 1))
    server.receive("n2", stale_vote)
    server.receive("n3", stale_vote)
    assert not logged(server, BecameLeader)
    server.receive("n4", stale_vote)
    assert logged(server, BecameLeader)


def from_unanimous_leader(message, **last_entries):
    return msgspec.structs.replace(witnessing(message, **last_entries), unanimous_term=message.term)


def test_stale_server_stores_what_it_must_reach_before_it_takes_a_snapshot():
    server = Server(term=2, entries=log(1))
    server.receive("n3", witnessing(vote(2, granted=False), n1=(1, 2)))
    server.receive("n2", from_unanimous_leader(append(2, (9, 1)), n1=(1, 9)))
    assert [mark.index for mark in server.raft.state.written_hard_state.acknowledged] == [9]

    server.take_sent()
    server.receive("n2", InstallSnapshot(term=2, last_index=5, last_term=1, membership=b"", offset=0))
    assert server.sent


def test_election_excuses_no_later_loss():
    server = Server(term=2, entries=log(1))
    server.receive("n2", from_unanimous_leader(append(2, (1, 1)), n1=(2, 2)))
    assert server.sent == []
    assert logged(server, SyncedEntriesLost)


def test_election_excuses_nothing_in_a_later_term():
    server = Server(term=2, entries=log(1))
    server.receive("n2", from_unanimous_leader(append(2, (1, 1)), n1=(1, 9)))
    server.take_sent()
    server.receive("n3", InstallSnapshot(term=3, last_index=5, last_term=1, membership=b"", offset=0))
    assert server.sent == []
