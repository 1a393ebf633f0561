"""Run the built-in Raft until a server has joined a cluster, because the paper does not cover bootstrapping."""

from collections.abc import Callable
from functools import partial
from typing import Any

from raft_zmq.core.config import Config
from raft_zmq.core.interface import RaftCore, RaftFactory, Uniform
from raft_zmq.core.messages import HardState
from raft_zmq.core.raft import Raft
from raft_zmq.core.stored import Stored
from raftlab.learning.runtime.adapter import Adapter, NewRaft


def factory(new_raft: NewRaft, *, save_always: bool = False) -> RaftFactory:
    """A factory for servers that run this class instead of the built-in Raft.

    `save_always` saves after each call, as in lessons 1 and 2.
    """
    return partial(_start, partial(Adapter, new_raft, save_always))


def _start(
    start_class: Callable[..., Adapter], config: Config, stored: Stored, uniform: Uniform, now_s: float
) -> RaftCore:
    """Start the student's class if the server belongs to a cluster, and the built-in Raft otherwise."""
    if stored.entries or stored.snapshot_index or stored.snapshot_membership.voters:
        return start_class(config, stored, uniform, now_s)
    return NewServer(start_class, config, stored, uniform, now_s)


class NewServer:
    """A server with an empty disk. Once it has a log, the student's class takes over, as if after a restart."""

    def __init__(
        self, start_class: Callable[..., Adapter], config: Config, stored: Stored, uniform: Uniform, now_s: float
    ) -> None:
        self._core: RaftCore = Raft(config, stored, uniform, now_s)
        self._start_class = start_class
        self._config = config
        self._uniform = uniform
        self._now_s = now_s

    def __getattr__(self, name: str) -> Any:
        return getattr(self._core, name)

    def step(self, now_s: float, item: Any) -> None:
        """Pass an event to the current core, and record the time, which is needed to start the student's class."""
        self._now_s = max(self._now_s, now_s)
        self._core.step(now_s, item)

    def advance(self, sync_s: float = 0.0) -> None:
        """Once the log and the vote are persisted, start the student's class from them."""
        core = self._core
        core.advance(sync_s)
        if isinstance(core, Raft) and core.log.last_index and not core.has_ready():
            last_applied = core.status().last_applied
            self._core = self._start_class(self._config, _as_stored(core), self._uniform, self._now_s, last_applied)


def _as_stored(core: RaftCore) -> Stored:
    """The server's current persistent state."""
    status, log = core.status(), core.log
    snapshot_index = log.snapshot_index
    return Stored(
        hard_state=HardState(status.term, status.voted_for),
        snapshot_index=snapshot_index,
        snapshot_term=log.term_at(snapshot_index) or 0,
        snapshot_membership=core.membership_at(snapshot_index),
        entries=tuple(log.entries(log.first_index, log.last_index)),
        start_term=log.term_at(log.first_index - 1) or 0,
    )
