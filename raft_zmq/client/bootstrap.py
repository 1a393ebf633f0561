"""Bootstrap a new cluster, for `raftctl init`, `raftctl local up` and the chart (decision 9)."""

from collections.abc import Callable

from raft_zmq.client.client import RaftClient
from raft_zmq.client.mismatches import mismatches
from raft_zmq.client.survey import Surveyed
from raft_zmq.errors import CHECK_PEERS, RESTORE_DATA, USE_MAJORITY, NotDoneError, OutcomeUnknownError, RejectedError
from raft_zmq.wire.client_messages import NodeStatus

POLL_INTERVAL_S = 0.1
REQUEST_TIMEOUT_S = 5.0


def bootstrap(
    client: RaftClient, timeout_s: float, check: Callable[[], object] = lambda: None, *, all_nodes: bool = True
) -> str:
    """Bootstrap a cluster if all nodes respond and are empty. Returns the leader's ID.

    An unresponsive node may hold the data of an earlier cluster. Without `all_nodes`, a majority is enough anyway.

    Raises NotDoneError if no leader is elected in time. If a node holds data but has no leader, its cluster has lost
    quorum. Bootstrapping would hide that, so it is not attempted. An empty minority is not enough either, because those
    nodes may have lost their disks. `check` is called before each attempt, and may raise an error.
    """
    deadline_s = client.host.now_s() + timeout_s
    with_data: set[str] = set()  # including nodes that have stopped since
    rejection = ""
    while True:
        check()
        known = client.survey()
        nodes = [node for node in known if node.status is not None]
        silent = [node.name for node in known if node.status is None]
        for node in nodes:
            if node.status is not None and _leads_a_cluster(node.status):
                return node.node_id
        left_s = deadline_s - client.host.now_s()
        if left_s <= 0:
            problems = mismatches(client.engine.view)
            raise NotDoneError(_explain(nodes, silent, problems, rejection, timeout_s, all_nodes))
        with_data = with_data.difference(node.node_id for node in nodes).union(_with_data(nodes))
        if _enough(nodes, silent, all_nodes) and not with_data:
            rejection = _request(client, nodes, min(left_s, REQUEST_TIMEOUT_S), all_nodes)
        client.host.sleep(POLL_INTERVAL_S)


def _enough(nodes: list[Surveyed], silent: list[str], all_nodes: bool) -> bool:
    return not silent if all_nodes else len(nodes) > len(silent)


def _leads_a_cluster(status: NodeStatus) -> bool:
    """Whether the node is the leader of a cluster whose bootstrap is complete.

    A Raft without a no-op entry is ready before its first commit, which it leaves to the clients.
    """
    return status.role == "leader" and (status.commit_index > 0 or status.ready)


def _request(client: RaftClient, nodes: list[Surveyed], timeout_s: float, all_nodes: bool) -> str:
    """Ask the first initial member that responds. Returns what that node waits for, or ""."""
    for node in nodes:
        try:
            client.bootstrap_cluster(node.address, majority=not all_nodes, timeout_s=timeout_s)
        except RejectedError as error:
            if error.kind == "invalid":
                continue  # not an initial member
            return f"{node.node_id}: {error}" if error.kind == "not_ready" else ""
        except NotDoneError, OutcomeUnknownError:
            pass  # the next survey shows the result
        break
    return ""


def _with_data(nodes: list[Surveyed]) -> list[str]:
    return [node.node_id for node in nodes if node.status is not None and node.status.voters]


def _explain(
    nodes: list[Surveyed],
    silent: list[str],
    problems: dict[str, str],
    rejection: str,
    timeout_s: float,
    all_nodes: bool,
) -> str:
    """Say why no cluster formed. `problems` describes the nodes that are running with unexpected settings."""
    within = f"no cluster formed within {timeout_s:g} s"
    if not nodes and not problems:
        return (
            f"{within}: no node responded. Check that the nodes are running and that the configured addresses and "
            "keys are correct."
        )
    if holders := _with_data([node for node in nodes if node.status and not node.status.is_bootstrapping()]):
        found = (
            f"{within}: {' and '.join(holders)} {'holds' if len(holders) == 1 else 'hold'} data from a cluster that "
            "has no leader. Its other members must be running and reachable on their peer ports. If they lost their "
            f"disks, {RESTORE_DATA}."
        )
        return " ".join([found, *problems.values()])

    found = f"{within}; responding nodes: {', '.join(node.node_id for node in nodes) or 'none'}."
    if stopped := [name for name in silent if name not in problems]:
        found += f" {_start_advice(stopped, all_nodes)}"
    if _enough(nodes, silent, all_nodes) and not problems:
        cause = f"{rejection}. If all initial members are running," if rejection else "Enough nodes respond, so"
        found += f" {cause} {CHECK_PEERS}."
    return " ".join([found, *problems.values()])


def _start_advice(names: list[str], all_nodes: bool) -> str:
    required = f"all nodes are required. {USE_MAJORITY}" if all_nodes else "a majority is required"
    return (
        f"Start {', '.join(names)}: a node that does not respond may hold cluster data, and {required}. If a node is "
        "already running, check its log and its client port."
    )
