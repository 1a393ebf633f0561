"""Lesson 7: membership changes, one server at a time (§6; Ongaro's thesis, chapter 4)."""

from raftlab.learning import AppendEntries, Configuration, Entry
from raftlab.learning.lessons.lab import Lab
from raftlab.learning.lessons.solo import Solo, append
from raftlab.learning.runtime.failure import expect
from raftlab.texts import Text


def _configuration(*numbers: int) -> Configuration:
    return Configuration(tuple(f"n{number}" for number in numbers), b"new")


def _has_peers(server: Solo, because: str, *names: str) -> None:
    """Check the other members, in any order."""
    found = sorted(server.raft.peers)
    problem = Text("{0} is {1}; expected {2}, because {3}.", "peers", found, list(names), because)
    server.becomes(lambda: sorted(server.raft.peers) == list(names), problem, "peers")


def latest_configuration(lab: Lab) -> None:
    """§6: a server uses the latest configuration in its log, whether it is committed or not.

    Hint: on_command gets the new members as a Configuration. Update `peers` when such an entry is appended.
    """
    server = lab.server().lead()
    before = server.raft.commit_index
    expect(server.command(_configuration(1, 2, 3, 4)), "n1 is the leader, but on_command returned False.")
    _has_peers(server, "n4 is a member now", "n2", "n3", "n4")
    index = server.raft.log[-1].index
    server.message("n4", AppendEntries)
    server.acknowledge("n2", index)
    server.is_now("n1 and n2 are 2 of 4 members", commit_index=before)
    server.acknowledge("n3", index)
    server.acknowledge("n4", index)
    server.is_now("all members have the entry", commit_index=index)


def removed_configuration(lab: Lab) -> None:
    """§6: if a follower removes an entry with a configuration, it returns to the one before.

    Hint: Find the latest configuration in the log again after you delete entries. log[0] always has one.
    """
    server = lab.server(1, term=1)
    request = append(1, (1, 1))
    new = Entry(2, 1, _configuration(1, 2, 3, 4))
    server.receive("n2", AppendEntries(1, request.prev_log_index, request.prev_log_term, (new,), 0))
    _has_peers(server, "the log has a configuration with n4", "n2", "n3", "n4")
    server.receive("n3", append(2, (1, 1), 2))
    _has_peers(server, "the entry with n4 was replaced", "n2", "n3")


def one_change_at_a_time(lab: Lab) -> None:
    """§6, thesis 4.1: a leader rejects a change until it has committed the last one and an entry of its term.

    Hint: Return False in on_command. Otherwise, two majorities without a common server are possible.
    """
    server = lab.server().lead()
    expect(server.command(_configuration(1, 2, 3, 4)), "n1 is the leader, but on_command returned False.")
    problem = "n1 accepts a second change before the first is committed."
    expect(not server.command(_configuration(1, 2, 3, 4, 5)), problem, unsafe=True)
    server = lab.server(1, term=1)
    server.elect()
    expect(
        not server.command(_configuration(1, 2, 3, 4)),
        "n1 accepts a change before it has committed an entry of its term.",
        unsafe=True,
    )


def remove_leader(lab: Lab) -> None:
    """§6, thesis 4.2.2: a leader that removes itself leads until the change is committed, and does not count itself.

    Hint: Count only servers that are in the latest configuration.
    """
    server = lab.server().lead()
    before = server.raft.commit_index
    server.command(_configuration(2, 3))
    index = server.raft.log[-1].index
    server.acknowledge("n2", index)
    server.is_now("only n2 of the members n2 and n3 has the entry", commit_index=before, role="leader")
    server.acknowledge("n3", index)
    server.is_now("n2 and n3 have the entry", commit_index=index)
    problem = "n1 still leads, although its removal is committed."
    server.becomes(lambda: server.raft.role == "follower", problem, "role")


def returning_server(lab: Lab) -> None:
    """§6: a server that was removed and is added again may have an empty log.

    Hint: Forget match_index and next_index of a server that is removed.
    """
    server = lab.server(servers=5).lead()
    server.command(_configuration(1, 2, 4, 5))
    server.commit("n2", "n4", "n5")
    server.command(_configuration(1, 2, 3, 4, 5))
    server.follow("n3", terms=())
    server.copies_log("n3", "n3 has an empty log now, but n1 does not send the log from entry 1 on.")


def change_every_server(lab: Lab) -> None:
    """§6: three servers are replaced by three others, while the cluster commits commands.

    Hint: The leader sends its whole log to a new server. A removed server starts no election.
    """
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
