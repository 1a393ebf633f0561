"""A drill's cluster: the faults and health checks that are common to all platforms."""

import itertools
import re
import shutil
import time
from collections.abc import Sequence
from contextlib import AbstractContextManager
from pathlib import Path

import msgspec

from raft_zmq.cli.backup_files import save
from raft_zmq.client import config
from raft_zmq.client.client import RaftClient
from raft_zmq.client.config import ClientConfig
from raft_zmq.client.survey import Surveyed
from raft_zmq.errors import RaftLabError, SettingsError
from raft_zmq.observability.health import health
from raft_zmq.waiting import wait
from raftlab.experiments.drills.companion import STATE
from raftlab.experiments.drills.customer import Order

# Matches every file that a drill creates: for the nodes, for the cluster, and for the drill itself.
OWN = re.compile(
    r"n\d+(-keys|\.\w+)?|keys|(client|cluster)\.yaml|drill\.json|customer\.jsonl|export\.lock|shop\.yaml|monday\.backup"
)
BACKUP = "monday.backup"
LEAKED = "shop.yaml"
FIRST_ORDERS = 10
ORDERS_S = 60.0
SURVEY_S = 3.0
POLL_S = 0.2


class DrillState(msgspec.Struct):
    """The state that is saved between commands."""

    drill: str
    started_s: float
    facts: dict[str, str] = {}  # values for the drill's messages and its check
    context: str = ""  # of kubectl; "" for local processes
    namespace: str = ""


class DrillCluster:
    """A cluster of three nodes, and a customer who writes to it."""

    names: Sequence[str]  # of the nodes

    def __init__(self, directory: Path, state: DrillState) -> None:
        self.directory = directory
        self.state = state

    def save(self) -> None:
        (self.directory / STATE).write_bytes(msgspec.json.encode(self.state))

    # -- platform-specific methods -------------------------------------------------------------------------------------

    def claim(self) -> None:
        """Reserve the resources that the drill will delete, other than its directory. Raises SettingsError if taken."""

    def start(self) -> None:
        """Start the nodes and the customer."""
        raise NotImplementedError

    def end(self) -> None:
        """Stop everything, and delete the files of the drill."""
        raise NotImplementedError

    def delete_files(self) -> None:
        """Delete the drill's files, and its directory unless the operator keeps notes or backups there."""
        for path in own_files(self.directory):
            shutil.rmtree(path) if path.is_dir() else path.unlink()
        if not any(self.directory.iterdir()):
            self.directory.rmdir()

    def client(self, file: str = "", timeout_s: float = 2.0) -> AbstractContextManager[RaftClient]:
        """A client configured by this file in the drill directory, or else an admin client."""
        raise NotImplementedError

    def orders(self) -> list[Order]:
        """All acknowledged writes of the customer."""
        raise NotImplementedError

    def export_runs(self) -> bool:
        """Whether the program that slows down a disk (export.py) is still running."""
        raise NotImplementedError

    def first_steps(self) -> str:
        """The commands that the operator should start with."""
        raise NotImplementedError

    def fail(self, name: str) -> None:
        """Make a node fail in a way that it does not recover from on its own."""
        raise NotImplementedError

    def slow_the_disk(self, node: str) -> None:
        """Start the export beside this node."""
        raise NotImplementedError

    def lose_disks(self, names: Sequence[str]) -> None:
        """Delete these nodes' data and leave them down."""
        raise NotImplementedError

    def lose_the_cluster(self) -> str:
        """Delete all data. Returns the message that the operator sees."""
        raise NotImplementedError

    def shop(self) -> ClientConfig:
        """The configuration of the client named shop."""
        raise NotImplementedError

    # -- what happens to the cluster -----------------------------------------------------------------------------------

    def lose_a_majority(self) -> None:
        """Delete the disks of all followers. The leader's disk survives, and it holds every acknowledged write."""
        leader = self.leader()
        lost = [name for name in self.names if name != leader]
        self.lose_disks(lost)
        self.state.facts["machines"] = " and ".join(lost)

    def lose_everything(self) -> None:
        """Take a backup, let the customer write some more, and then lose all data."""
        with self.client(timeout_s=10.0) as client:
            save(client, self.directory / BACKUP)
        self.wait_for_orders(len(self.orders()))
        self.state.facts["news"] = self.lose_the_cluster()

    def leak_a_key(self) -> None:
        """Write a client's keys to a file that is now public."""
        (self.directory / LEAKED).write_text(config.to_yaml(self.shop()), encoding="utf-8")

    def change_the_leader(self) -> None:
        """Transfer leadership, as happens in any healthy cluster."""
        with self.client(timeout_s=10.0) as client:
            client.transfer()

    # -- the state of the cluster --------------------------------------------------------------------------------------

    def leader(self) -> str:
        with self.client(timeout_s=10.0) as client:
            return client.status().node_id

    def follower(self) -> str:
        leader = self.leader()
        return next(name for name in self.names if name != leader)

    def survey(self) -> list[Surveyed]:
        with self.client() as client:
            return client.survey(timeout_s=SURVEY_S)

    def wait_for_orders(self, earlier: int = 0) -> None:
        """Wait until the customer has written something after the earlier orders. Raises RaftLabError."""
        if not wait(lambda: len(self.orders()) >= earlier + FIRST_ORDERS, ORDERS_S, POLL_S):
            raise RaftLabError(
                f"The customer completed too few writes in {ORDERS_S:g} s. Close other programs and retry."
            )

    # -- checks common to all drills -----------------------------------------------------------------------------------

    def unhealthy(self) -> list[str]:
        """What is wrong with the cluster, in the words of `raftctl status`. [] if all voters respond."""
        nodes = [node.status for node in self.survey() if node.status]
        newest = max(nodes, key=lambda status: status.term, default=None)
        if newest is None:
            return ["No node is responding."]
        nodes = [msgspec.structs.replace(node, slow_leader=None) for node in nodes]  # a busy machine fails no drill
        lines = health(nodes)  # the first one is about the majority
        responding = {node.node_id for node in nodes}
        all_respond = newest.leader_id and responding.issuperset(newest.every_voter())
        return [] if all_respond and newest.spare_voters(responding) > 0 and len(lines) == 1 else lines

    def lost_orders(self) -> list[Order]:
        """The acknowledged writes that the cluster no longer has."""
        orders = self.orders()  # before the scan, so that the scan must include them
        with self.client(timeout_s=10.0) as client:
            present = {key.decode() for key, _ in client.scan(b"order-")}
        return [order for order in orders if order.key not in present]

    def longest_wait_s(self) -> float:
        """The longest time between two acknowledged writes since the drill began."""
        times = [order.at_s for order in self.orders()]
        times = [self.state.started_s, *(at_s for at_s in times if at_s > self.state.started_s), time.time()]
        return max(later - earlier for earlier, later in itertools.pairwise(times))


def own_files(directory: Path) -> list[Path]:
    """The files and folders that a drill writes."""
    return [path for path in directory.iterdir() if OWN.fullmatch(path.name)]


def load_state(directory: Path) -> DrillState:
    """Read the saved state. Raises SettingsError."""
    try:
        return msgspec.json.decode((directory / STATE).read_bytes(), type=DrillState)
    except OSError, msgspec.DecodeError:
        raise SettingsError(f"No drill in {directory}. Start one with: raftlab drill start NAME") from None
