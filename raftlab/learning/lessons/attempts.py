"""Detect whether a program attempts a lesson. Each function checks for the bare minimum of behavior.

This is needed because some scenarios pass without any code: for example, the node can serve reads through the log.
"""

import contextlib

from raftlab.learning import AppendEntries, Configuration, Entry, RequestVote
from raftlab.learning.lessons.lab import Lab
from raftlab.learning.lessons.solo import COPY_S, REACTION_S, Solo, append
from raftlab.learning.runtime.failure import NotApplicableError, RuleBrokenError
from raftlab.service_lesson import Request

MEMBERS = Configuration(("n1", "n2", "n3", "n4"), b"new")


def elects(lab: Lab) -> bool:
    """Whether the program reacts to a vote request or a timeout."""
    server = lab.server()
    server.receive("n2", RequestVote(1, 0, 0))
    server.time_out()
    return server.raft.current_term > 0


def appends(lab: Lab) -> bool:
    """Whether the program appends an entry, as a follower or as the leader."""
    follower = lab.server(1, term=1)
    follower.receive("n2", append(1, (1, 1), 1))
    follower.wait(REACTION_S)
    if len(follower.raft.log) != 2:
        return True
    return _leader(lab).raft.log[-1].command == b"x"


def saves(lab: Lab) -> bool:
    """Whether the program calls node.save."""
    server = lab.server(1, term=1)
    with contextlib.suppress(RuleBrokenError):  # it may send before saving
        server.receive("n2", append(1, (1, 1), 1))
    with contextlib.suppress(RuleBrokenError):
        server.receive("n2", RequestVote(2, 2, 1))
    with contextlib.suppress(RuleBrokenError):
        server.time_out()
    return server.has_saved


def commits(lab: Lab) -> bool:
    """Whether the program commits an entry as the leader."""
    return _leader(lab).raft.commit_index > 0


def reads(lab: Lab) -> bool:
    """Whether the program responds to a read."""
    server = _leader(lab)
    if not hasattr(server.raft, "on_read"):
        return False
    server.read(1)
    server.follow(*server.raft.peers)
    server.command()
    return server.wait(COPY_S, lambda: server.completed_reads)


def compacts(lab: Lab) -> bool:
    """Whether the program compacts its log after its own snapshot, or at least after its leader's."""
    server = lab.server(1, 1, 1, term=1)
    before = list(server.raft.log)
    if hasattr(server.raft, "on_snapshot"):
        server.node_has_snapshot(Entry(2, 1, before[0].command))
        if server.raft.log == before:
            with contextlib.suppress(NotApplicableError):  # an MIT solution that sends no snapshots
                server.install(Entry(5, 2, before[0].command))
    return server.raft.log != before


def reconfigures(lab: Lab) -> bool:
    """Whether the program updates its peers, even if only after the commit or with the next configuration."""
    follower = lab.server(1, term=1)
    follower.receive("n2", AppendEntries(1, 1, 1, (Entry(2, 1, MEMBERS),), 2))
    follower.receive("n2", AppendEntries(1, 2, 1, (Entry(3, 1, MEMBERS),), 3))
    follower.wait(REACTION_S)
    if "n4" in follower.raft.peers:
        return True  # even if the leader's part crashes

    leader = _leader(lab)
    leader.command(MEMBERS)
    return "n4" in leader.raft.peers


def applies(lab: Lab) -> bool:
    """Whether the service responds to a put."""
    return bool(lab.program(None, "").apply(1, Request("c1", 1, "put", "x", "a")))


def _leader(lab: Lab) -> Solo:
    """Drive a server as far as possible toward being a leader with a committed command."""
    server = lab.server()
    with contextlib.suppress(RuleBrokenError):
        server.lead()
    return server
