"""A machine that runs a real node, and the faults that can be injected into it."""

from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from random import Random
from typing import Any

from greenlet import getcurrent, greenlet

from raft_zmq import events
from raft_zmq.cli.data_directory import recover, use_backup
from raft_zmq.core.config import Config
from raft_zmq.core.interface import RaftCore, RaftFactory
from raft_zmq.core.raft import Raft
from raft_zmq.errors import SettingsError, StorageError
from raft_zmq.node import Node
from raft_zmq.settings import load
from raft_zmq.state_machine.interface import StateMachine
from raft_zmq.state_machine.replica import Replica
from raft_zmq.storage.errors import RestartError
from raft_zmq.wire.client_messages import NodeStatus
from raftlab.simulation.nodes.disk import Mount, SimulatedDisk
from raftlab.simulation.nodes.host import SimulatedHost
from raftlab.simulation.nodes.memory import SimulatedMemory, local_variables
from raftlab.simulation.nodes.network import Machine, Network

CLIENT_PORT = 6000
PEER_PORT = 6001
RESTART_S = 0.3  # how long a node takes to restart itself


class SimulatedNode:
    """A machine with a disk, on which a node can be started repeatedly.

    Changes to `settings` take effect at the next start, and changes to `memory_limit_bytes` (0: no limit) within a
    second. `error` is the reason the last process exited on its own. `observers` are called for each log event, and
    `before_start` hooks before each start.
    """

    def __init__(
        self,
        name: str,
        ip: str,
        network: Network,
        rng: Random,
        settings: dict[str, Any],
        new_machine: Callable[[], StateMachine],
    ) -> None:
        self.name = name
        self.ip = ip
        self.settings = {"node_id": name, "data_dir": f"/simulated/{name}", "auth": "none", **settings}
        self.machine = network.routes[ip] = Machine(name)
        self.disk = SimulatedDisk(rng)
        self.memory_limit_bytes = 0
        self.clock_rate = 1.0

        self.error: Exception | None = None
        self.observers: list[Callable[[SimulatedNode, events.Event], None]] = []
        self.before_start: list[Callable[[SimulatedNode], None]] = []
        self.after_old_copy: list[Callable[[SimulatedNode, str], None]] = []  # called with the disk's incarnation
        self.host: SimulatedHost | None = None  # of the running process
        self.loop_thread: greenlet | None = None
        self.node: Node | None = None  # set once the process has loaded its data
        self.core: RaftCore | None = None  # a node with outdated data has none
        self.new_core: RaftFactory = Raft
        self.state_machine = new_machine()

        self._events: list[events.Event] = []
        self._network = network
        self._rng = rng
        self._new_machine = new_machine

    # -- observable state ----------------------------------------------------------------------------------------------

    @property
    def address(self) -> str:
        """The address for clients."""
        return f"{self.ip}:{CLIENT_PORT}"

    @property
    def member(self) -> str:
        """The node in the syntax of the `members` setting and `raftctl members add`."""
        return f"{self.name}={self.ip}:{PEER_PORT}:{CLIENT_PORT}"

    @property
    def is_up(self) -> bool:
        """Whether the node has loaded its data and is not paused."""
        return self.node is not None and self.host is not None and not self.host.process.paused

    @property
    def status(self) -> NodeStatus:
        assert self.node is not None, f"{self.name} is not running: {self.error}"
        return self.node.status()

    @property
    def replica(self) -> Replica:
        """The state machine with its sessions and locks."""
        assert self.node is not None, f"{self.name} is not running: {self.error}"
        return self.node.parts.replica

    def logged[E: events.Event](self, kind: type[E]) -> list[E]:
        """All log events of this kind so far, across restarts."""
        return [event for event in self._events if isinstance(event, kind)]

    # -- process control -----------------------------------------------------------------------------------------------

    def start(self, *, recovers: bool = False, after_s: float = 0.0) -> None:
        """Start `raft-node` unless it is already running. With `recovers`, run `raft-node --recover` first."""
        if self.host is not None:
            return

        for inspect in self.before_start:
            inspect(self)
        self.error = None
        self.machine.powered = True

        clock_offset_s = self._rng.uniform(1, 1000)
        self.host = host = SimulatedHost(self._network, self.machine, self._rng, clock_offset_s, self.clock_rate)
        host.on_event = self._log
        host.memory = SimulatedMemory(
            self.name,
            lambda: self.memory_limit_bytes,
            partial(self._objects, host),
            lambda: host.sockets.received_bytes + self.disk.read_bytes,
            host.now_s,
        )
        host.sockets.on_receive = host.memory.used_bytes  # a stalled node does not check, but its sockets still fill

        host.process.start_thread(partial(self._run, host, recovers), after_s)

    def stop(self) -> None:
        """Send SIGTERM: a leader transfers its leadership first."""
        if self.node is None:
            self.kill()
        else:
            self.node.stop("SIGTERM")

    def kill(self) -> None:
        """Send SIGKILL. Unsynced data survives in the page cache."""
        self._end("is killed")

    def cut_power(self) -> None:
        """Lose an arbitrary part of the unsynced data. Peers notice nothing until they time out."""
        self.machine.powered = False
        self._end("loses power")
        self.disk.lose_power()

    def wipe(self) -> None:
        """Kill the node, and replace its disk with an empty one."""
        self._end("loses its disk")
        self.disk.delete_directory()

    def pause(self) -> None:
        if self.host is not None and not self.host.process.paused:
            self._note("is paused")
            self.host.process.paused = True

    def resume(self) -> None:
        if self.host is not None and self.host.process.paused:
            self._note("continues")
            self.host.process.resume()

    def _run(self, host: SimulatedHost, recovers: bool) -> None:
        """Do what `raft_zmq.cli.node.run` does."""
        self.loop_thread = getcurrent()
        disk = Mount(self.disk, host.process, host.memory.used_bytes)
        try:
            settings = load(self.settings, {})
            self.state_machine = self._new_machine()
            if recovers:
                recover(Path(settings.data_dir), disk, host)
            use_backup(settings, disk, host)
            self.node = Node(settings, self.state_machine, disk, self._new_core, host)
            self.node.run()
        except RestartError as error:
            self._end("restarts itself")
            self.start(recovers=error.recover, after_s=RESTART_S)
        except (SettingsError, StorageError) as error:
            self.error = error
            self._end(f"exits: {error}")
        else:
            self._end("exits")

    def _new_core(self, config: Config, *arguments: Any) -> RaftCore:
        self.core = self.new_core(config, *arguments)
        return self.core

    def _end(self, how: str) -> None:
        self._note(how)
        host = self.host
        self.host = None
        self.node = None
        self.core = None

        if host is not None:
            host.kill()
        self.disk.opened.clear()
        self.disk.undo_damage()

    def _objects(self, host: SimulatedHost) -> Iterator[object]:
        """Everything that occupies memory in the process."""
        yield from (self.node, self.core, self.state_machine, *host.process.threads.values())
        yield from (socket.inbox for socket in host.sockets.sockets)
        if self.node is None:  # it is still loading, recovering or restoring its data
            yield from local_variables()

    def _log(self, event: events.Event) -> None:
        self._events.append(event)
        self._note(events.name_of(type(event)), event)
        for observe in self.observers:
            observe(self, event)

    def _note(self, what: str, *details: object) -> None:
        self._network.scheduler.note(self.name, what, *details)
