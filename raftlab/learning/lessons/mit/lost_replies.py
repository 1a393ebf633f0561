"""Check the reply to a request that begins before a snapshot. Only the solution's leader knows what it means."""

import contextlib
from collections.abc import Callable

from raftlab.learning.lessons import advice
from raftlab.learning.lessons.mit.solo import SETTLE_S, MitSolo
from raftlab.learning.lessons.solo import COPY_S
from raftlab.learning.runtime.failure import ExcusedError, expect


def commits_only_stored(new_server: Callable[..., MitSolo]) -> None:
    """Lose a follower's replies until it has taken a snapshot, and then let its reply decide the next commit."""
    with contextlib.suppress(ExcusedError):  # a leader that sends no such request, or steps down, commits nothing
        leader = new_server()
        leader.elect()
        leader.follow("n3")
        leader.command()
        leader.command()
        compacted = leader.raft.log[-1].index
        if not leader.wait(COPY_S, lambda: leader.raft.commit_index == compacted):
            return  # lesson 2 reports why

        follower = new_server(*leader.raft.terms(), snapshot=compacted)
        del leader.followers["n3"]
        leader.command()
        leader.replicate_to(follower)

        if leader.wait(SETTLE_S, lambda: leader.raft.commit_index > compacted):
            with advice.hinting(advice.ACKNOWLEDGES_VERIFIED):
                expect(
                    follower.end_of_log().index > compacted,
                    t"n1 acknowledges entry {compacted + 1} without storing it, "
                    t"and your leader then commits that entry.",
                    unsafe=True,
                )
