"""The leader tells the replicas whose lock claim it proposes, as soon as all of them understand that."""

import pytest

from raft_zmq.wire.client_messages import Write
from raft_zmq.wire.commands import ClaimLock, CountedClaim
from tests.raft_zmq.requests.serving_node import encode, leading_node, outcome


@pytest.mark.parametrize(("version", "client"), [(3, ""), (4, "client")])
def test_claim_names_its_client_once_the_upgrade_is_finalized(version, client):
    node = leading_node(version=version)

    (done,) = node.call(Write(1, encode(ClaimLock(b"job", b"owner", 1000))))

    holder = node.replica.locks.holder(b"job")
    assert (holder.token, holder.client) == (outcome(done).output, client)


def test_client_cannot_choose_the_name():
    (response,) = leading_node().call(Write(1, encode(CountedClaim(b"job", b"owner", 1000, "other"))))

    assert response.kind == "invalid"
