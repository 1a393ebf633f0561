"""Ask all nodes of a cluster for their state, starting with the known ones."""

from collections.abc import Iterator

import msgspec

from raft_zmq.client.calls import Call
from raft_zmq.client.engine import Engine
from raft_zmq.errors import RaftLabError, RejectedError
from raft_zmq.wire.client_messages import NodeStatus, Status

DEFAULT_SURVEY_S = 1.0


class Surveyed(msgspec.Struct, frozen=True):
    """The state of one node. `status` is None without a response, `node_id` is "" if unknown."""

    node_id: str
    address: str
    status: NodeStatus | None

    @property
    def name(self) -> str:
        """The node id, or the address if the id is unknown."""
        return self.node_id or self.address


def survey(engine: Engine, timeout_s: float) -> list[Surveyed]:
    """Query the known nodes, then any other members that they report. Returns them sorted by name."""
    view = engine.view
    view.surveyed = {}
    names = {address: view.name_of(address) for address in view.addresses()}
    calls: dict[str, Call] = {}
    found: dict[str, Surveyed] = {}
    while new := [address for address in names if address not in calls]:
        calls |= {address: engine.ask(Status, timeout_s, address=address) for address in new}
        for address in new:
            status = _status(engine, calls[address])
            view.store_surveyed(address, status)
            if status is None:
                continue
            if status.node_id in found and names[address] not in ("", status.node_id):
                continue  # a node with a copied ID must not hide its owner

            members = {name: view.resolve(name, place) for name, place in status.client_addresses.items()}
            names |= {place: name for name, place in members.items() if place}
            found[status.node_id] = Surveyed(status.node_id, members.get(status.node_id) or address, status)
    for address, name in names.items():
        if name or not found:  # an address without a name may belong to a Service
            found.setdefault(name or address, Surveyed(name, address, None))
    return sorted(found.values(), key=lambda node: (node.node_id == "", node.name))


def surveys_until_one_responds(engine: Engine, timeout_s: float) -> Iterator[list[Surveyed]]:
    """Yield surveys, doubling the wait each time, until a node responds or the timeout expires.

    A node that is down costs only the first wait. If none responds, the link may be slow, or lead to a stalled node.
    """
    until_s = engine.host.now_s() + timeout_s
    wait_s = min(timeout_s, DEFAULT_SURVEY_S)
    while True:
        nodes = survey(engine, wait_s)
        yield nodes

        wait_s = min(2 * wait_s, until_s - engine.host.now_s())
        if wait_s <= 0 or any(node.status for node in nodes):
            return


def _status(engine: Engine, call: Call) -> NodeStatus | None:
    try:
        return msgspec.msgpack.decode(engine.wait_for(call), type=NodeStatus)
    except (RaftLabError, msgspec.MsgspecError) as error:
        if isinstance(error, RejectedError) and error.kind == "not_allowed":  # the client is revoked
            raise
        return None
