"""Local drills: the nodes are processes, and their disks are directories."""

import fcntl
import shlex
import shutil
import subprocess
import sys
from collections.abc import Sequence

import msgspec

from raft_zmq.client import config
from raft_zmq.client.client import RaftClient
from raft_zmq.client.config import ClientConfig
from raft_zmq.core.membership import Member
from raft_zmq.keys import key_folder
from raft_zmq.keys.pairs import ClientRole
from raft_zmq.local import cluster as local
from raft_zmq.local import folder
from raft_zmq.local.ports import HOST
from raft_zmq.waiting import wait
from raftlab.experiments.drills.customer import HISTORY, Order, read_orders
from raftlab.experiments.drills.situation import DrillCluster

EXPORT_LOCK = "export.lock"


class LocalDrillCluster(DrillCluster):
    """The nodes n1, n2 and n3, which are processes."""

    names = ("n1", "n2", "n3")

    def start(self) -> None:
        local.up(self.directory, settings={"fault_injection": True})
        self._run("customer", str(self.directory))

    def end(self) -> None:
        """Stop the nodes and delete their files, which also makes the customer exit."""
        local.down(self.directory)
        self.delete_files()

    def client(self, file: str = "", timeout_s: float = 2.0) -> RaftClient:
        return RaftClient(config.load(self.directory / (file or "client.yaml")), timeout_s=timeout_s)

    def orders(self) -> list[Order]:
        path = self.directory / HISTORY
        return read_orders(path.read_bytes()) if path.exists() else []

    def export_runs(self) -> bool:
        """Whether the export process still holds its lock."""
        with (self.directory / EXPORT_LOCK).open() as lock:
            try:
                fcntl.flock(lock, fcntl.LOCK_SH | fcntl.LOCK_NB)
            except BlockingIOError:
                return True
        return False

    def first_steps(self) -> str:
        folder = shlex.quote(str(self.directory))
        return (
            f"Start with: raftctl --config {folder}/client.yaml status\n"
            f"The nodes run on this machine: raftctl local --help, with --dir {folder}"
        )

    # -- what happens to the cluster -----------------------------------------------------------------------------------

    def fail(self, name: str) -> None:
        """Kill a node. Nobody starts it again."""
        local.kill(self.directory, name)

    def pause(self, name: str) -> None:
        local.pause(self.directory, name)

    def lose_disks(self, names: Sequence[str]) -> None:
        for name in names:
            local.kill(self.directory, name)
            shutil.rmtree(self.directory / name)

    def lose_the_cluster(self) -> str:
        self.lose_disks(self.names)
        return "All disks are empty."

    def shop(self) -> ClientConfig:
        """Add the client to the nodes' list of accepted clients."""
        keys = self.directory / "keys"
        (keys / "clients.yaml").write_text("admin: {role: admin}\nshop: {role: read-write}\n", encoding="utf-8")
        own = config.load(self.directory / "client.yaml")
        return msgspec.structs.replace(own, keys=key_folder.load_client_keys(keys, "shop"))

    def slow_the_disk(self, node: str) -> None:
        """Start the export next to this node. It holds the lock until it exits."""
        self.state.facts["node"] = node
        with (self.directory / EXPORT_LOCK).open("w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            self._run("export", node, str(self.directory), keep=[lock.fileno()])

    def give_another_secret(self, name: str) -> None:
        """Reinstall a node with new keys."""
        local.stop(self.directory, name)
        keys = self.directory / f"{name}-keys"
        key_folder.generate(keys, {"admin": ClientRole.ADMIN})
        cluster = folder.load(self.directory)
        cluster.settings_of[name] = {"keys_dir": str(keys.resolve())}
        folder.save(self.directory, cluster)
        local.start(self.directory, name)
        self.state.facts["node"] = name

    def sell_a_machine(self, name: str) -> None:
        """Add another member, which never returns."""
        node = local.add(self.directory, name)
        with self.client(timeout_s=20.0) as client:
            client.change_members(add=[Member(name, f"{HOST}:{node.peer_port}", f"{HOST}:{node.client_port}")])
            wait(lambda: name in client.status().voters, 20.0)
        self.lose_disks([name])
        cluster = folder.load(self.directory)
        cluster.nodes = [known for known in cluster.nodes if known.node_id != name]
        folder.save(self.directory, cluster)

    def _run(self, program: str, *arguments: str, keep: Sequence[int] = ()) -> None:
        """Start a module of this package, which exits when the drill ends. It inherits the descriptors in `keep`."""
        command = [sys.executable, "-P", "-m", f"raftlab.experiments.drills.{program}", *arguments]
        quiet = subprocess.DEVNULL
        subprocess.Popen(command, stdin=quiet, stdout=quiet, stderr=quiet, start_new_session=True, pass_fds=keep)
