"""Scenario steps that check the nodes: leader, state and digest."""

from functools import partial

import msgspec

from client.scenario_log import ScenarioLog
from raft_zmq.client.client import RaftClient
from raft_zmq.client.survey import Surveyed
from raft_zmq.errors import NotDoneError, NotLeaderError, RaftLabError
from raft_zmq.waiting import wait
from raft_zmq.wire.client_messages import NodeStatus, Read
from raft_zmq.wire.commands import Get, Outcome

ASK_TIMEOUT_S = 1.0
PAUSE_S = 0.2


def find_leader(client: RaftClient, log: ScenarioLog, ends_at: float) -> None:
    """Ask the service and follow its redirects until a node reports itself as leader, or until `ends_at`."""
    with log.step("find the leader", "a node that reports itself as leader") as step:
        address = log.service
        while client.host.now_s() < ends_at:
            status = _ask(client, address)
            step.log(f"asked {address} → {describe_reply(status)}")
            if status is not None and status.role == "leader":
                step.check(True, f"{status.node_id} is the leader of term {status.term}")
                return
            known = status and client.engine.view.resolve(status.leader_id, status.leader_address)
            if not known or known == address:  # a deposed leader may not know it yet
                client.host.sleep(PAUSE_S)
            address = known or log.service
        raise RaftLabError("no leader responded in time")


def redirect(client: RaftClient, log: ScenarioLog) -> None:
    """Send a read to a follower, which must return the leader's ID."""
    follower = _find_follower(client)
    if follower is None:
        return  # a cluster of one node has no follower
    with log.step(f"send a read to the follower {follower.node_id}", "a redirect to the leader") as step:
        ends_at = client.host.now_s() + client.timeout_s
        while not (leader_id := _redirect_of(client, follower)) and client.host.now_s() < ends_at:
            client.host.sleep(PAUSE_S)
            follower = _find_follower(client) or follower
            step.log(f"no redirect during an election; asking {follower.node_id}")
        step.check(bool(leader_id), f"redirect to {leader_id or 'an unknown leader'}")


def _find_follower(client: RaftClient) -> Surveyed | None:
    nodes = client.survey(timeout_s=ASK_TIMEOUT_S)
    return next((node for node in nodes if node.status and node.status.role == "follower"), None)


def _redirect_of(client: RaftClient, follower: Surveyed) -> str:
    """Return the leader that the follower redirects a read to, or "" if it knows none or was elected itself."""
    try:
        client.ask(partial(Read, query=msgspec.msgpack.encode(Get(b"redirect"))), Outcome, follower.address)
    except NotLeaderError as error:
        return error.leader_id
    if follower.status and client.status(follower.address).term > follower.status.term:
        return ""
    raise RaftLabError("the follower executed the read itself")


def compare(client: RaftClient, log: ScenarioLog, ends_at: float) -> None:
    """Poll the nodes until all have applied the same entries, or until `ends_at`. A killed pod may be slow to return.

    The digest covers all entries that a node applied.
    """
    expected = "all nodes respond and follow one leader, with equal digests at the same applied index"
    with log.step("compare the nodes", expected) as step:
        survey = partial(client.survey, timeout_s=ASK_TIMEOUT_S)
        nodes = wait(survey, ends_at - client.host.now_s(), PAUSE_S, until=_agree, clock=client.host)
        agreed = _agree(nodes)
        for node in nodes:
            step.log(f"{node.name:<10} {describe_state(node.status)}")
        responding = sum(node.status is not None for node in nodes)
        step.check(agreed, f"{responding} of {len(nodes)} nodes responded, and {'all' if agreed else 'not all'} agree")


def _ask(client: RaftClient, address: str) -> NodeStatus | None:
    try:
        return client.status(address, timeout_s=ASK_TIMEOUT_S)
    except NotDoneError:
        return None


def describe_reply(status: NodeStatus | None) -> str:
    """Describe a node's response to the search for the leader."""
    if status is None:
        return "no response"
    return f"{status.node_id}: {status.role} in term {status.term}, leader {status.leader_id or 'unknown'}"


def describe_state(status: NodeStatus | None) -> str:
    if status is None:
        return "no response"
    return f"{status.role:<9} term {status.term}, applied {status.last_applied}, digest {status.digest}"


def _agree(nodes: list[Surveyed]) -> bool:
    """Whether all nodes respond, follow the same leader, and have applied everything that it committed."""
    statuses = [node.status for node in nodes if node.status]
    leaders = [status for status in statuses if status.role == "leader"]
    if len(statuses) < len(nodes) or len(leaders) != 1:
        return False
    (leader,) = leaders
    expected = (leader.node_id, leader.term, leader.last_applied, leader.digest)
    return leader.last_applied >= leader.commit_index and all(
        (status.leader_id, status.term, status.last_applied, status.digest) == expected for status in statuses
    )
