"""What a person and Kubernetes do to a simulated release, and the truth about the result."""

import copy
from contextlib import suppress
from io import BytesIO

import msgspec

from raft_zmq import events
from raft_zmq.cli.backup import send_backup
from raft_zmq.cli.backup_files import download
from raft_zmq.client.bootstrap import bootstrap
from raft_zmq.errors import InvariantError, RaftLabError
from raft_zmq.settings import parse_members
from raftlab.base.history import Operation
from raftlab.simulation.nodes.invariants import Invariants
from tests.raftlab.verdict.simulated_release import SimulatedRelease

PAUSES_S = (0, 0.2, 2, 2, 4, 12)  # after each step
STEPS_MAX = 7
TIMEOUT_S = 3.0
SLOW_START_S = 10.0  # as for an image pull
NOTICE_S = 1.5  # no evidence can show a silent fault before the nodes' timeouts have expired
DIGEST_S = 0.6  # nodes log their position this soon after the last write


class UsedRelease(SimulatedRelease):
    """A new release. `use` takes random steps, and a test can also call them by name."""

    def __init__(self, seed, nodes=3):
        self.steps = []
        self.acknowledged = {}  # the keys since the last restore or recovery, each with the lines that show its write
        self.has_harmed_disk = False
        self.has_broken_rule = False
        self.stale_disks = set()  # the incarnations that started from an old copy, unless they noticed it
        self.forgetful_disks = set()  # those among them that had logged more entries than the copy has
        self._rolled_back = set()
        self._applied = {}  # by incarnation
        self._invariants = Invariants()

        super().__init__(seed, nodes)
        self.rng = self.cluster.random("person")
        self.run_for(1.5)
        with self.cluster.client() as client:
            bootstrap(client, 10)
            self.cluster.wait_for_voters()
            self._backup = b"".join(part.data for part in download(client))
        self.copy_disks()

    def use(self):
        on_some = [self.kill, self.delete, self.isolate, self.pause, self.rotate_log, self.trim_journal]
        on_disks = [self.empty_disk, self.corrupt_disk, self.roll_back_disk, self.roll_back_disk]
        on_all = [self.write, self.write, self.write, self.heal, self.heal, self.copy_disks, self.scale_by_hand]
        on_all += [self.grow, self.shrink, self.restart_machine, self.cut_power, self.restore, self.recover]

        self._take(self.rng.choice([self.run_client, self.write]))
        for _ in range(self.rng.randint(1, STEPS_MAX)):
            step = self.rng.choice(on_some + on_disks + on_all)
            pods = self.with_pods()
            count = min(len(pods), self.rng.choice([1, 1, 2, len(pods)]))
            self._take(step, *([] if step in on_all else self.rng.sample(pods, count)))

        if self.rng.random() < 0.1:
            self._take(self.forbid_exec, pause_s=0)
        elif self.rng.random() < 0.4:  # and the logs are collected at once
            step = self.rng.choice([self.delete_pods, self.drain, self.start_slowly])
            self._take(step, *self.with_pods()[-self.rng.choice([1, 1, 2]) :], pause_s=0)
        self.is_on_kind = self.rng.random() < 0.7

    def _take(self, step, *replicas, pause_s=None):
        self.steps.append(f"{self.clock()[14:22]} {step.__name__} {' '.join(replica.name for replica in replicas)}")
        with suppress(RaftLabError):  # a command fails if the cluster is down
            step(*replicas)
        self.run_for(self.rng.choice(PAUSES_S) if pause_s is None else pause_s)

    # -- the truth

    def add_replica(self, node):
        super().add_replica(node)
        node.observers.append(self._observe)

    def _observe(self, node, event):
        disk = node.node.parts.storage.identity.incarnation
        match event:
            case events.NodeStarted() if node.name in self._rolled_back:
                self._rolled_back.remove(node.name)
                self.stale_disks.add(disk)
                if event.last_log_index < self._applied.get(disk, 0):
                    self.forgetful_disks.add(disk)
                return
            case events.SyncedEntriesLost():
                self.stale_disks.discard(disk)
                self.forgetful_disks.discard(disk)
            case events.Checkpoint():
                self._applied[disk] = max(event.index, self._applied.get(disk, 0))
            case events.ClusterRecovered():
                self.has_harmed_disk = False
                self.stale_disks.clear()
                self.acknowledged.clear()
                self.forgetful_disks.clear()
                self._applied.clear()

        try:
            self._invariants.observe(node, event)
        except InvariantError:
            self.has_broken_rule = True

    def surviving_keys(self):
        """Write once more, and read all keys. Returns None if the cluster takes no write."""
        with suppress(RaftLabError), self._client() as client:
            client.put(b"last", b"")
            return set(client.get_prefix(b""))
        return None

    # -- clients

    def _client(self):
        return self.cluster.client(timeout_s=TIMEOUT_S)

    def write(self):
        keys = [self.rng.randbytes(8) for _ in range(self.rng.choice([1, 5, 20]))]
        with self._client() as client:
            for key in keys:
                client.put(key, b"")
        self._acknowledge(keys[-1])

    def run_client(self):
        with self._client() as client:
            self._record(lambda: client.put(b"k", b"v"), id=1, op="put", value="v")
            self._record(lambda: client.get(b"k"), id=2, op="get", output="v")
        self._acknowledge(b"k")

    def _acknowledge(self, key):
        before = self._digest_lines()
        self.run_for(DIGEST_S)
        self.acknowledged[key] = self._digest_lines() - before

    def _digest_lines(self):
        return {line for replica in self.replicas.values() for line in replica.printed if '"applied"' in line}

    def _record(self, request, **fields):
        call = round(self.now_s() * 1e9)
        request()
        operation = Operation(client="c", key="k", result="ok", call=call, return_=round(self.now_s() * 1e9), **fields)
        self.history += msgspec.json.encode(operation).decode() + "\n"

    # -- processes and the network

    def kill(self, *replicas):
        for replica in replicas:
            replica.node.kill()

    def delete(self, *replicas):
        self.delete_pods(*replicas)
        self.create_pods(*replicas)

    def drain(self, *replicas):
        self.delete(*replicas)
        for replica in replicas:
            replica.is_schedulable = False

    def start_slowly(self, *replicas):
        self.start_s = SLOW_START_S
        self.delete(*replicas)

    def pause(self, *replicas):
        for replica in replicas:
            replica.node.pause()

    def isolate(self, *replicas):
        for replica in replicas:
            self.cluster.partition([replica.name], self.replicas.keys() - {replica.name})
        self.run_for(NOTICE_S)

    def heal(self):
        self.cluster.heal()
        for replica in self.replicas.values():
            replica.node.resume()
            if replica.containers is None:
                self.create_pods(replica)

    def restart_machine(self):
        """The container runtime stops first, so only the journals get the last lines."""
        kept = {replica: copy.deepcopy(replica.containers) for replica in self.with_pods()}
        self.terminate(*kept)
        for replica, containers in kept.items():
            replica.containers = containers

    def cut_power(self):
        """Nothing syncs the logs and the journals, so each may lose its last lines."""
        for replica in self.with_pods():
            for lines in (replica.journal, replica.containers[-1]) if replica.is_running else ():
                del lines[max(0, len(lines) - self.rng.choice([0, 0, 1, 5])) :]
            replica.node.cut_power()

    # -- members

    def scale_by_hand(self):
        self.delete_pods(*self.with_pods()[self.rng.randint(0, 2) :])

    def grow(self):
        node = self.cluster.add_node(f"raft-{len(self.replicas)}")
        self.add_replica(node)
        self.run_for(2)
        with self._client() as client:
            client.change_members(add=parse_members(node.member))

    def shrink(self):
        for replica in self.with_pods()[1:][-1:]:
            with self._client() as client:
                client.change_members(remove=[replica.name])
            self.delete_pods(replica)

    # -- disks

    def copy_disks(self):
        self._copies = {each: (each.node.disk.copy_files(), [*each.journal]) for each in self.replicas.values()}

    def empty_disk(self, *replicas):
        self._stop_to_harm(replicas)
        self._wipe(replicas)

    def corrupt_disk(self, *replicas):
        self._stop_to_harm(replicas)
        for replica in replicas:
            for path, file in replica.node.disk.files.items():
                if path.suffix == ".log":
                    file.write(b"x" * 20, 4)
                    file.sync()

    def roll_back_disk(self, *replicas):
        self._stop_to_harm(replicas)
        for replica in filter(self._copies.get, replicas):
            files, replica.journal = copy.deepcopy(self._copies[replica])
            replica.node.disk.replace_files(files)
            self._rolled_back.add(replica.name)

    def restore(self):
        """Follow the manual."""
        self.heal()
        self.delete(*self.with_pods())
        self._wipe(self.with_pods())
        self.run_for(2)
        with self._client() as client:
            send_backup(client, BytesIO(self._backup), TIMEOUT_S)

    def recover(self):
        """Follow the manual, from any node that has data."""
        for survivor in [each for each in self.with_pods() if each.node.is_up and each.node.status.voters][:1]:
            others = [replica for replica in self.replicas.values() if replica is not survivor]
            self.delete_pods(*others)
            self.terminate(survivor)
            survivor.node.start(recovers=True)

            self._wipe(others)
            self.create_pods(*others)
            self.run_for(1)

    def _stop_to_harm(self, replicas):
        self.has_harmed_disk = True
        self.rng.choice([self.kill, self.kill, self.delete])(*replicas)

    def _wipe(self, replicas):
        self.has_harmed_disk = True
        for replica in replicas:
            replica.node.wipe()
            replica.journal = []
            self._rolled_back.discard(replica.name)

    # -- logs

    def rotate_log(self, *replicas):
        for replica in replicas:
            if replica.is_running:
                del replica.containers[-1][: -self.rng.randint(1, 5)]

    def trim_journal(self, *replicas):
        for replica in replicas:
            del replica.journal[: len(replica.journal) // 2]

    def forbid_exec(self):
        """Only the logs are left, which show neither a pause of all nodes nor how an election will end."""
        self.allows_exec = False
        for replica in self.with_pods():
            replica.node.resume()
        self.cluster.run_for(TIMEOUT_S)
