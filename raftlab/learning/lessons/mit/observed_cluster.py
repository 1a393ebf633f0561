"""A cluster that runs an MIT solution, with the same interface as `LessonCluster`.

Logs and commit indexes are private to a solution, so the checks use only GetState and the apply channel.
"""

import itertools
import random
import re
from collections.abc import Callable
from typing import assert_never

import msgspec

from raftlab.base.rules import ELECTION_SAFETY, STATE_MACHINE_SAFETY, TERM_NEVER_GOES_BACK
from raftlab.base.texts import Text
from raftlab.learning.lessons.cluster import ELECTION_S, LEADER_S, RETRY_S, ScenarioCluster
from raftlab.learning.lessons.mit.applying import InvariantBrokenError, check_order
from raftlab.learning.lessons.mit.simulation import (
    EMPTY,
    AppliedCommand,
    Called,
    DiskReported,
    Event,
    GoSimulation,
    Persister,
    Replied,
    Restored,
    Started,
    StateChanged,
)
from raftlab.learning.lessons.mit.wording import deadlock
from raftlab.learning.runtime.failure import RuleBrokenError, expect
from raftlab.simulation.core.network import NORMAL, Conditions

# Figure 2 lets a leader backtrack by one entry per heartbeat, and that progress is invisible here.
AGREE_S = 60.0
STABLE_S = 0.3  # how long a new leader must last, since its first heartbeat may wait for a tick
COMMAND = re.compile(rb"command \d+;")


class ObservedServer(msgspec.Struct):
    """What has been observed of one server since it started."""

    name: str
    instance: int = 0  # 0 while it is down
    disk: Persister = EMPTY  # as of its last crash
    term: int = -1  # some solutions start here
    is_leader: bool = False
    changed_s: float = 0.0  # when GetState changed
    last_applied: int = 0
    last_accepted: int = 0  # the index from Start


class MitCluster(ScenarioCluster):
    """Servers that can be disconnected, crashed and restarted, and that must agree on commands."""

    def __init__(self, simulation: GoSimulation, servers: int, seed: int, snapshot_entries: int = 0) -> None:
        super().__init__(servers)
        self.simulation = simulation
        self._snapshot_entries = snapshot_entries
        self.rng = random.Random(seed)
        self._servers = {name: ObservedServer(name) for name in self.names}
        self._conditions = NORMAL
        self._muted = ""
        self._numbers = itertools.count(1)
        self._leaders: dict[int, str] = {}  # by term
        self._committed: dict[int, tuple[str, str]] = {}  # by index: the command, and the first server that applied it
        self._started: list[Started] = []

        self._update_network()
        self._boot(self.names)

    def note(self, what: str, at_s: float | None = None) -> None:
        self.events.append(Text(t"{at_s or self.simulation.now_s:6.2f} s  {what}"))

    # -- observation ---------------------------------------------------------------------------------------------------

    def wait(self, seconds: float = ELECTION_S) -> None:
        self.simulation.run(seconds, until_event=False)
        self._take_events()

    def _wait_until(self, condition: Callable[[], object], seconds: float) -> bool:
        end_s = self.simulation.now_s + seconds
        while not condition():
            if self.simulation.now_s >= end_s:
                return False
            self.simulation.run(min(STABLE_S, end_s - self.simulation.now_s))
            self._take_events()
        return True

    def _take_events(self) -> None:
        servers = {server.instance: server for server in self._servers.values()}
        for event in self.simulation.take():
            self._check(servers[event.instance], event)

    def _check(self, server: ObservedServer, event: Event) -> None:
        match event:
            case StateChanged():
                self._check_state(server, event)
            case Started():
                self._started.append(event)
            case AppliedCommand() | Restored():
                check_order(server.name, server.last_applied, event)
                server.last_applied = event.index
                if isinstance(event, AppliedCommand):
                    self._check_command(server.name, event)
            case Called() | Replied() | DiskReported():
                pass
            case _:
                assert_never(event)

    def _check_state(self, server: ObservedServer, state: StateChanged) -> None:
        if state.term < server.term:
            problem = Text(t"{server.name}'s term decreases from {server.term} to {state.term}.")
            raise InvariantBrokenError(TERM_NEVER_GOES_BACK, problem)

        server.term = state.term
        server.is_leader = state.is_leader
        server.changed_s = state.at_s
        if state.is_leader:
            self.note(Text(t"{server.name} leads term {state.term}"), state.at_s)
            first = self._leaders.setdefault(state.term, server.name)
            if first != server.name:
                problem = Text(t"Both {first} and {server.name} are leaders in term {state.term}.")
                raise InvariantBrokenError(ELECTION_SAFETY, problem)

    def _check_command(self, name: str, event: AppliedCommand) -> None:
        command, first = self._committed.setdefault(event.index, (event.command, name))
        if command != event.command:
            found, expected = (repr(each.strip()) for each in (event.command, command))
            problem = Text(t"{name} applies {found} at index {event.index}, where {first} applied {expected}.")
            raise InvariantBrokenError(STATE_MACHINE_SAFETY, problem)

    # -- faults --------------------------------------------------------------------------------------------------------

    def _update_network(self) -> None:
        cut = []
        for (sender, sender_name), (receiver, receiver_name) in itertools.permutations(enumerate(self.names), 2):
            are_connected = sender_name in self.connected and receiver_name in self.connected
            if sender_name == self._muted or not are_connected:
                cut.append((sender, receiver))
        self.simulation.set_conditions(cut=cut, **msgspec.structs.asdict(self._conditions))

    def _set_connected(self, names: set[str]) -> None:
        self.connected = names
        self._muted = ""
        self._update_network()

    def _set_conditions(self, conditions: Conditions) -> None:
        self._conditions = conditions
        self._update_network()

    def mute(self, name: str) -> None:
        self.note(Text(t"all messages from {name} are dropped"))
        self._muted = name
        self._update_network()

    def is_up(self, name: str) -> bool:
        return bool(self._servers[name].instance)

    def crash(self, *names: str) -> None:
        for name in filter(self.is_up, names):
            self.note(Text(t"crash {name}"))
            disk = self.simulation.kill(self._servers[name].instance)
            self._take_events()
            self._servers[name] = ObservedServer(name, disk=disk)

    def restart(self, *names: str) -> None:
        self.connect(*names)
        self._boot([name for name in names if not self.is_up(name)])

    def _boot(self, names: list[str]) -> None:
        for name in names:
            server = self._servers[name]
            me = self.names.index(name)
            server.instance = self.simulation.make(
                me, len(self.names), server.disk, networked=True, snapshots=self._snapshot_entries
            )
        self._take_events()

    # -- elections -----------------------------------------------------------------------------------------------------

    def _reachable(self) -> list[ObservedServer]:
        return [server for name, server in self._servers.items() if server.instance and name in self.connected]

    def leaders(self) -> list[ObservedServer]:
        """The connected leader in the latest term that has a leader, or []."""
        return sorted((server for server in self._reachable() if server.is_leader), key=lambda each: each.term)[-1:]

    def current_leader(self) -> str:
        leaders = ((server.term, name) for name, server in self._servers.items() if server.is_leader)
        return max(leaders, default=(0, ""))[1]

    def leader(self) -> str:
        """Wait until a majority follows one connected leader. Returns its name."""
        is_elected = self._wait_until(lambda: any(map(self._is_followed, self.leaders())), LEADER_S)
        expect(
            is_elected,
            t"{len(self._reachable())} of {len(self.names)} servers are connected but did not elect a leader within "
            t"{LEADER_S} s.",
            stalls=True,
        )
        return self.leaders()[0].name

    def _is_followed(self, leader: ObservedServer) -> bool:
        followers = sum(server.term == leader.term for server in self._reachable())
        return 2 * followers > len(self.names) and self.simulation.now_s >= leader.changed_s + STABLE_S

    def terms(self) -> set[int]:
        return {server.term for server in self._reachable()}

    # -- agreement -----------------------------------------------------------------------------------------------------

    def command(self) -> bytes:
        return f"command {next(self._numbers)};".encode()

    def start(self, name: str, command: bytes | None = None) -> int:
        """Call Start. Returns the command's index; 0 if the server rejected it."""
        command = command or self.command()
        server = self._servers[name]
        self.proposed.add(command)
        if not server.instance:
            return 0

        self._started.clear()
        self.simulation.start(server.instance, command.decode())
        self._take_events()
        expect(self._wait_until(lambda: self._started, LEADER_S), deadlock("Start", name, LEADER_S))

        if not self._started[0].is_leader:
            return 0
        server.last_accepted = self._started[0].index
        return server.last_accepted

    def agreed(self, index: int, command: bytes) -> int:
        """The number of servers that have applied this command at this index."""
        if self._committed.get(index, ("", ""))[0] != command.decode():
            return 0
        return sum(server.last_applied >= index for server in self._servers.values())

    def one(self, servers: int, command: bytes | None = None) -> int:
        chosen = command or self.command()
        end_s = self.simulation.now_s + AGREE_S
        while self._wait_until(self.leaders, end_s - self.simulation.now_s) and self.simulation.now_s < end_s:
            index = self.start(self.leaders()[0].name, chosen)
            if self._is_applied(index, chosen, servers):
                return index

        for each in self._reachable():
            self.note(Text(t"{each.name} is in term {each.term} and has applied index {each.last_applied}"))
        problem = Text(t"The {servers} connected servers did not all apply a command within {AGREE_S} s.")
        raise RuleBrokenError(problem, stalls=True)

    def _is_applied(self, index: int, command: bytes, servers: int) -> bool:
        return self._wait_until(lambda: self.agreed(index, command) >= servers, RETRY_S)

    def finish(self) -> None:
        self.one(len(self.names))

    def copied(self) -> None:
        """Wait until all servers have applied the same entries. A new leader cannot commit without a new command."""
        terms = self.terms()

        def is_done() -> bool:
            return len({server.last_applied for server in self._reachable()}) == 1 or self.terms() != terms

        problem = t"A follower did not receive the latest entries within {AGREE_S} s."
        expect(self._wait_until(is_done, AGREE_S), problem)

    def wait_applied(self, name: str) -> None:
        server = self._servers[name]
        self._wait_until(lambda: server.last_applied >= server.last_accepted, RETRY_S)

    def committed_commands(self) -> list[bytes]:
        return [command.encode() for _, (command, _) in sorted(self._committed.items())]

    # -- budgets -------------------------------------------------------------------------------------------------------

    def calls(self) -> int:
        return self.simulation.calls

    def sent_bytes(self) -> int:
        return self.simulation.sent_bytes

    def disks(self) -> list[Persister]:
        return [self.simulation.disk(each.instance) if each.instance else each.disk for each in self._servers.values()]

    def longest_log(self) -> int:
        """The most commands in any Persister, where gob and JSON both store them verbatim."""
        return max(len(set(COMMAND.findall(disk.state))) for disk in self.disks())
