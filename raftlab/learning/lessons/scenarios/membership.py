"""Lesson 7: membership changes, one server at a time (§6; Ongaro's thesis, chapter 4)."""

import contextlib
from itertools import product

from raft_zmq.core.interface import Role
from raftlab.base.texts import Text
from raftlab.learning import AppendEntries, Configuration, Entry, RequestVote, VoteReply
from raftlab.learning.lessons import advice
from raftlab.learning.lessons.cluster import ELECTION_S, LessonCluster
from raftlab.learning.lessons.lab import Lab
from raftlab.learning.lessons.scenarios.reads import QUERY
from raftlab.learning.lessons.solo import HEARTBEAT_S, ME, REACTION_S, Solo, append
from raftlab.learning.runtime.failure import expect, expect_progress, only_safety
from raftlab.learning.runtime.program import ProgramError

REPLICATION_S = 0.2  # time for a few round trips, but not for an election


def _configuration(*numbers: int) -> Configuration:
    return Configuration(tuple(f"n{number}" for number in numbers), b"new")


def _has_peers(server: Solo, because: str, *names: str) -> None:
    """Check the list of peers, ignoring its order. The checks of each call decide whether a difference is unsafe."""
    found = sorted(server.raft.peers)
    problem = Text(t"peers is {found}; expected {list(names)}, because {because}.")
    server.becomes(lambda: sorted(server.raft.peers) == list(names), problem, "peers")


def _accepts(server: Solo, members: Configuration) -> None:
    with advice.hinting(advice.ACCEPTS_CHANGE):
        expect_progress(server.command(members), "n1 is the leader, but on_command returned False.")


def _counts_only_members(server: Solo, members: Configuration) -> None:
    """Let half of the members and all other peers vote for n1, and later acknowledge its command."""
    others = [name for name in members.members if name != ME]
    half = others[: len(members.members) // 2 - (ME in members.members)]
    supporters = [*half, *sorted(set(server.raft.peers) - set(others))]
    because = Text(t"the members are {', '.join(members.members)}, and no majority of them has replied")

    server.time_out()
    if server.raft.role != "candidate":
        return
    asked = {name for name in server.raft.peers if server.messages(name, RequestVote)}
    _vote(server, asked & set(supporters))
    server.is_now(because, role="candidate")

    _vote(server, asked - set(supporters))
    before = server.raft.commit_index
    if not server.command():
        return  # lesson 1 or 2 reports why
    server.heartbeat()
    for name in [name for name in supporters if server.messages(name, AppendEntries)]:
        server.acknowledge(name, server.raft.log[-1].index)
    server.wait(HEARTBEAT_S, lambda: server.raft.commit_index > before)
    server.is_now(because, commit_index=before)


def _vote(server: Solo, voters: set[str]) -> None:
    for name in sorted(voters):
        server.receive(name, VoteReply(server.raft.current_term, True))
    server.wait(REACTION_S)


def latest_configuration(lab: Lab) -> None:
    """§6: a server uses the latest configuration in its log, whether or not it is committed.

    Hint: on_command receives the new members as a Configuration. Update `peers` when such an entry is appended.
    """
    server = lab.server().lead()
    before = server.raft.commit_index
    _accepts(server, _configuration(1, 2, 3, 4))
    _has_peers(server, "n4 is now a member", "n2", "n3", "n4")

    index = server.raft.log[-1].index
    server.message("n4", AppendEntries)
    server.acknowledge("n2", index)
    with advice.hinting(advice.MORE_THAN_HALF):
        server.is_now("only 2 of 4 members (n1 and n2) have the entry", commit_index=before)
    server.acknowledge("n3", index)
    server.acknowledge("n4", index)
    server.is_now("all members have the entry", commit_index=index)

    with advice.checking(advice.RESTORES_CONFIGURATION):
        _restart_keeps_configuration(lab)
    with advice.checking(advice.SERVES_NON_MEMBERS):
        _follows_unknown_server(lab)
    with only_safety(), contextlib.suppress(ProgramError):  # a cluster of one need not work, but must be safe
        _grows_from_one_server(lab)


def _grows_from_one_server(lab: Lab) -> None:
    server = lab.server(servers=1)
    server.time_out()
    for command in (b"x", _configuration(1, 2), b"x"):
        server.command(command)
        server.wait(HEARTBEAT_S)


def _follows_unknown_server(lab: Lab) -> None:
    server = lab.server(1, term=1)
    server.time_out()  # until then, a follower may ignore all candidates (§6)
    term = server.raft.current_term + 1

    problem = "n1 does not vote for n4, which was added while n1 was disconnected."
    expect_progress(server.grants_vote("n4", RequestVote(term, 2, 1)), problem)
    server.reboot(peers=["n2", "n3"])  # this vote is as binding as any other
    server.receive("n4", AppendEntries(term, 1, 1, (Entry(2, 1, _configuration(1, 2, 3, 4)),), 0))
    server.replies("n4 was added while n1 was disconnected", success=True)


def _restart_keeps_configuration(lab: Lab) -> None:
    server = lab.server(1, term=1)
    server.receive("n2", AppendEntries(1, 1, 1, (Entry(2, 1, _configuration(1, 2, 3, 4)),), 1))
    server.wait(REACTION_S)
    server.reboot(peers=["n2", "n3", "n4"])
    if server.raft.log[-1].index != 2:
        return  # lesson 2 or 3 reports why

    server.time_out()
    server.receive("n2", VoteReply(server.raft.current_term, True))
    server.wait(REACTION_S)
    server.is_now("n1 has restarted with four members in its log, and only n1 and n2 have voted", role="candidate")
    _has_peers(server, "the log contains a configuration that includes n4", "n2", "n3", "n4")


def removed_configuration(lab: Lab) -> None:
    """§6: a follower that deletes a configuration entry falls back to the previous configuration.

    Hint: After deleting entries, search the log again for the latest configuration. log[0] always contains one.
    """
    with advice.checking(advice.ONLY_MEMBERS_COUNT):
        _former_member_counts_for_nothing(lab)

    for restarts, snapshot_index in product((False, True), (0, 2, 5)):
        _takes_member_back(lab, restarts, snapshot_index)
    _falls_back_to_snapshot(lab)

    server = lab.server(1, term=1)
    new = Entry(2, 1, _configuration(1, 2, 3, 4))
    if hasattr(server.raft, "on_snapshot"):
        server.install(Entry(5, 3, new.command))
    if server.raft.log[0].index:  # otherwise, lesson 6 is missing
        _has_peers(server, "the log contains a configuration that includes n4", "n2", "n3", "n4")

    server = lab.server(1, term=1)  # last, so that a harmless extra peer hides no violation
    server.receive("n2", AppendEntries(1, 1, 1, (new,), 0))
    _has_peers(server, "the log contains a configuration that includes n4", "n2", "n3", "n4")

    server.receive("n3", append(2, (1, 1), 2))
    _has_peers(server, "the entry that added n4 was overwritten", "n2", "n3")


def _takes_member_back(lab: Lab, restarts: bool, snapshot_index: int) -> None:
    """Replace entry 3, which removes n5, with other entries, or with a snapshot that ends before or after it."""
    server = lab.server(1, 1, term=1, servers=5)
    members = server.raft.log[0].command
    server.receive("n2", AppendEntries(1, 2, 1, (Entry(3, 1, _configuration(1, 2, 3, 4)),), 0))
    server.wait(REACTION_S)
    if restarts:
        server.reboot(peers=["n2", "n3", "n4"])

    if not snapshot_index:
        server.receive("n3", append(2, (1, 1), 2))
    elif hasattr(server.raft, "on_snapshot"):
        server.install(Entry(snapshot_index, 2, members))
    if server.raft.log[0].index == snapshot_index and server.wait(REACTION_S, lambda: server.raft.log[-1].term == 2):
        _has_peers(server, "the entry that removed n5 was overwritten", "n2", "n3", "n4", "n5")


def _falls_back_to_snapshot(lab: Lab) -> None:
    """Overwrite the entry that removes n5. Only the snapshot has the previous configuration, which added n5."""
    server = lab.server(1, term=1, servers=4)
    if hasattr(server.raft, "on_snapshot"):
        server.install(Entry(2, 1, _configuration(1, 2, 3, 4, 5)))
    if not server.raft.log[0].index:
        return  # lesson 6 is missing

    server.receive("n2", AppendEntries(2, 2, 1, (Entry(3, 2, _configuration(1, 2, 3, 4)),), 2))
    server.wait(REACTION_S)
    server.receive("n3", append(3, (2, 1), 3))
    if server.wait(REACTION_S, lambda: [entry.term for entry in server.raft.log[1:]] == [3]):
        _has_peers(server, "the entry that removed n5 was overwritten", "n2", "n3", "n4", "n5")


def _former_member_counts_for_nothing(lab: Lab) -> None:
    """n5 leaves the configuration in each possible way. Three of five servers would include only two of four."""
    members = _configuration(1, 2, 3, 4)

    server = lab.server(1, term=1, servers=4)
    server.receive("n2", AppendEntries(1, 1, 1, (Entry(2, 1, _configuration(1, 2, 3, 4, 5)),), 1))
    server.receive("n3", append(2, (1, 1), 2))
    server.wait(REACTION_S)
    if server.raft.log[-1].term == 2:  # otherwise, lesson 2 reports why
        _counts_only_members(server, members)

    server = lab.server(1, 1, term=1, servers=4)
    server.receive("n2", AppendEntries(1, 2, 1, (Entry(3, 1, _configuration(1, 2, 3, 4, 5)),), 1))
    server.wait(REACTION_S)
    if hasattr(server.raft, "on_snapshot"):
        server.install(Entry(2, 2, members))
    if server.raft.log[-1].term == 2:  # otherwise, lesson 6 reports why
        _counts_only_members(server, members)

    server = lab.server(1, term=1, servers=5)
    server.receive("n2", AppendEntries(1, 1, 1, (Entry(2, 1, members),), 2))
    server.wait(REACTION_S)
    _counts_only_members(server, members)

    server = lab.server(1, term=1, servers=5)
    if hasattr(server.raft, "on_snapshot"):
        server.install(Entry(5, 3, members))
    if server.raft.log[0].index:  # otherwise, lesson 6 is missing
        _counts_only_members(server, members)


def one_change_at_a_time(lab: Lab) -> None:
    """§6, thesis 4.1: a leader accepts a change only after committing the previous one and an entry from its term.

    Hint: Until then, return False from on_command. Otherwise, two disjoint majorities could form. The second condition
    comes from an erratum to the thesis.
    """
    for servers, members, problem in (
        (3, _configuration(1, 2, 3, 4, 5), "n1 accepts a change that adds two servers at once."),
        (5, _configuration(1, 2, 3), "n1 accepts a change that removes two servers at once."),
        (3, _configuration(1, 2, 4), "n1 accepts a change that adds one server and removes another."),
    ):
        server = lab.server(servers=servers).lead()
        expect(not server.command(members), problem, rule=advice.ONE_SERVER, unsafe=True)

    _accepts(server, _configuration(1, 2, 3, 4))
    problem = "n1 accepts a second change before the first is committed."
    expect(not server.command(_configuration(1, 2, 3, 4, 5)), problem, unsafe=True)

    server = lab.server(1, term=1)
    server.elect()
    problem = "n1 accepts a change before committing an entry from its own term."
    expect(not server.command(_configuration(1, 2, 3, 4)), problem, unsafe=True)

    server = lab.server().lead()
    server.lead_again()
    expect(not server.command(_configuration(1, 2, 3, 4)), problem, unsafe=True)


def remove_leader(lab: Lab) -> None:
    """§6, thesis 4.2.2: a leader that removes itself leads until the change commits, but does not count itself.

    Hint: Count only servers that are in the latest configuration.
    """
    _commit_own_removal(lab)
    _restart_before_removal_commits(lab)
    with advice.checking(advice.ONLY_MEMBERS_VOTES):
        _counts_only_members(_commit_own_removal(lab), _configuration(2, 3))

    server = _commit_own_removal(lab)  # last, so that a harmless failure hides no violation
    problem = "n1 is still the leader even though its removal is committed."
    with advice.hinting(advice.LEAVES_AFTER_REMOVAL):
        server.becomes(lambda: server.raft.role == "follower", problem, "role", may_lag=True)
        server.time_out()
        expect_progress(server.raft.role == "follower", "n1 starts an election even though its removal is committed.")


def _commit_own_removal(lab: Lab) -> Solo:
    """Let a leader remove itself, check that it does not count its own copy, and return it."""
    server = lab.server().lead()
    before = server.raft.commit_index
    _accepts(server, _configuration(2, 3))
    index = server.raft.log[-1].index

    server.acknowledge("n2", index)
    with advice.hinting(advice.LEADS_UNTIL_REMOVED if server.raft.commit_index == before else ""):
        server.is_now("the members are n2 and n3, but only n2 has the entry", commit_index=before, role="leader")
    server.acknowledge("n3", index)
    with advice.hinting(advice.OWN_COPY):
        server.is_now("n2 and n3 have the entry", commit_index=index)
    return server


def _restart_before_removal_commits(lab: Lab) -> None:
    """Check that a leader that restarts before its removal commits still campaigns, without counting its own vote.

    Only n1 has the entry that removes it. While n4 is down, n2 and n3 cannot win without n1's vote.
    """
    server = lab.server(servers=4).lead()
    shared = server.raft.log[-1]
    server.command(_configuration(2, 3, 4))
    server.wait(REACTION_S)
    server.reboot(peers=["n2", "n3", "n4"])
    if server.grants_vote("n2", RequestVote(shared.term + 1, shared.index, shared.term)):
        return  # n1 lacks the entry, or lesson 2 reports the vote

    term = server.raft.current_term
    server.time_out()
    problem = (
        "n1 starts no election, although its removal is not committed. While n4 is down, no other server can win, "
        "because n2 and n3 need n1's vote, and their logs are shorter."
    )
    expect(server.raft.current_term > term, problem, rule=advice.CAMPAIGNS_UNTIL_REMOVED, stalls=True)

    with advice.checking(advice.ONLY_MEMBERS_VOTES):
        server.receive("n2", VoteReply(server.raft.current_term, True))
        server.wait(REACTION_S)
        server.is_now("the members are n2, n3 and n4, and only n2 has voted for n1", role="candidate")


def returning_server(lab: Lab) -> None:
    """§6: a server that is removed and later added back may have an empty log.

    Hint: Discard a server's match_index and next_index when it is removed, and ignore its late replies.
    """
    server = lab.server(servers=5).lead("n2", "n3", "n4")
    deliver_late_reply = server.delay_acknowledgment("n3", server.raft.log[-1].index)
    server.command(_configuration(1, 2, 4, 5))
    server.commit("n2", "n4")
    deliver_late_reply()
    server.wait(REACTION_S)

    server.command(_configuration(1, 2, 3, 4, 5))
    server.follow("n3", terms=())
    server.copies_log("n3", "n3's log is now empty, but n1 does not resend the log starting from entry 1.")

    server.commit("n2", "n3", "n4")
    server.command(_configuration(1, 2, 3, 4))  # n5 has never replied


def change_every_server(lab: Lab) -> None:
    """§6: all three servers are replaced, one at a time, while the cluster keeps committing commands.

    Hint: Accept a change once the previous one is committed, and send the whole log to a new server. A server still
    starts elections until its removal is committed, but does not count its own vote (thesis 4.2.2).
    """
    for changed in ("leader", "follower", "newcomer"):
        _change_during_partitions(lab, changed)
    _absent_server_meets_newcomer(lab)
    _removed_server_returns(lab)

    cluster = lab.cluster(3)
    cluster.one(3)
    names = ["n1", "n2", "n3"]
    for _ in range(3):
        new = cluster.add_server()
        cluster.change(*names, new)
        cluster.one(4)

        old = names.pop(0)
        names.append(new)
        cluster.change(*names)
        cluster.crash(old)
        cluster.names.remove(old)
        cluster.connected.discard(old)
        cluster.one(3)


def _absent_server_meets_newcomer(lab: Lab) -> None:
    """Replace a member while a follower is down, and make the follower form a majority with the new member."""
    cluster = lab.cluster(3)
    cluster.one(3)
    leader = cluster.leader()
    absent, replaced = cluster.others(leader)

    cluster.crash(absent)
    new = cluster.add_server()
    cluster.change(*cluster.names)
    cluster.one(3)
    cluster.change(*sorted([absent, leader, new]))

    cluster.disconnect(replaced, leader)
    cluster.wait(2 * ELECTION_S)  # so that the newcomer's term is ahead, even if the follower times out more often
    cluster.restart(absent)
    cluster.one(2)


def _removed_server_returns(lab: Lab) -> None:
    """Add a removed server back while it is disconnected, and make an election depend on its vote."""
    cluster = lab.cluster(3)
    cluster.one(3)
    removed = cluster.leader()
    cluster.change(*sorted(cluster.others(removed)))
    cluster.disconnect(removed)
    cluster.one(2)
    cluster.change(*cluster.names)

    cluster.crash(cluster.leader())
    cluster.connect(removed)
    with advice.checking(advice.VOTES_BEFORE_IT_KNOWS):
        cluster.one(2)


def _change_during_partitions(lab: Lab, changed: str) -> None:
    """Send reads and commands in each phase of a change, while the leader reaches too few of the new members.

    No progress is due, so only the safety rules judge this run.
    """
    cluster = lab.cluster(4)
    cluster.one(4)
    leader = cluster.leader()
    follower = cluster.others(leader)[0]
    old_members = set(cluster.names)
    name = {"leader": leader, "follower": follower}.get(changed) or cluster.add_server()
    members = sorted(old_members ^ {name})
    minority = [leader, follower if name == leader else name]
    majority = [name for name in cluster.names if name not in minority]

    cluster.disconnect(*majority)
    _send_requests(cluster, wait_s=0)
    cluster.note(Text(t"change the membership to {', '.join(members)}"))
    cluster.propose_members(*members)
    _send_requests(cluster, wait_s=REPLICATION_S / 2)

    cluster.connect()  # the change commits
    _send_requests(cluster)

    cluster.disconnect(*majority)
    _send_requests(cluster)

    cluster.disconnect(*minority)  # a new term begins
    cluster.connect(*majority)
    cluster.wait()
    _send_requests(cluster)

    cluster.connect()
    _send_requests(cluster)


def _send_requests(cluster: LessonCluster, wait_s: float = REPLICATION_S) -> None:
    """Send a read and a command to every leader, including deposed ones."""
    for name, server in cluster.world.servers.items():
        if server.core.status().role is Role.LEADER:
            cluster.note(Text(t"a client reads from {name}"))
            server.service.ask_for_client(QUERY, is_read=True, respond=lambda _response: None)
            if cluster.start(name):
                cluster.note(Text(t"{name} accepts a command"))
    cluster.wait(wait_s)
