"""A call that continues in a forked child, as in a green thread, leaves connections and sessions to the parent."""

import os
from contextlib import closing
from unittest.mock import Mock, patch

import pytest

from raft_zmq import OutcomeUnknownError
from raft_zmq.client.blocking_watch import Watch
from raft_zmq.client.jobs import Scope
from raft_zmq.client.links import Links
from raft_zmq.host import REAL_HOST
from tests.raft_zmq.client.fake_nodes import Leader, config


def in_a_child():
    return patch("os.getpid", return_value=os.getpid() + 1)


def test_child_neither_uses_nor_closes_a_link(real_node):
    with closing(Links(config(real_node))) as links:
        link = links.get(real_node.address, 0)

        with in_a_child():
            with pytest.raises(OutcomeUnknownError, match="fork"):
                links.get(real_node.address, 0)
            with pytest.raises(OutcomeUnknownError, match="fork"):
                links.wait(0)
            links.close()

        assert not link.socket.closed


def test_child_does_not_reuse_the_sessions_of_an_interrupted_call(node, connect):
    Leader(node)
    client = connect(node)
    client.incr(b"n")
    store = client._take_store()

    with closing(store.engine), in_a_child():
        client._stores.take()  # the child's first call empties the pool
        client._return_after_error(store, client._scope, KeyboardInterrupt())

        assert client._stores.take() is None


def test_watch_repeats_the_poll_that_a_fork_has_interrupted():
    inherited = Mock(thread=Mock(is_inherited=True), error=OutcomeUnknownError("fork"))
    repeated = Mock(thread=Mock(is_inherited=False), error=None, result=(Mock(), ["change"]))
    watch = Watch(Scope(REAL_HOST), borrow=Mock(), timeout_s=1, cursor=Mock())

    with patch("raft_zmq.client.blocking_watch.start_poll", side_effect=[inherited, repeated]):
        assert watch.next() == "change"
