"""A simulated cluster with the operations of the MIT 6.5840 tester. Raft's invariants are checked after every step."""

from abc import ABC, abstractmethod
from functools import partial
from typing import Any

from raft_zmq.core.inputs import Received
from raft_zmq.core.interface import RaftFactory, Role
from raft_zmq.core.membership import Member
from raft_zmq.core.messages import AppendEntries, EntryKind, PeerMessage
from raft_zmq.core.raft import Raft
from raftlab.base.texts import Text
from raftlab.learning.lessons import advice
from raftlab.learning.lessons.checks.every_call import RuleCheckingServer
from raftlab.learning.lessons.checks.state import latest_members
from raftlab.learning.runtime.failure import (
    RuleBrokenError,
    StalledError,
    TooManyMessagesError,
    expect,
    expect_progress,
)
from raftlab.simulation.core.fault_record import recorded_faults
from raftlab.simulation.core.liveness import diagnose
from raftlab.simulation.core.network import Conditions, one_way, split
from raftlab.simulation.core.run import check_linearizable, final_reads
from raftlab.simulation.core.server import Server
from raftlab.simulation.core.world import World, noop_command
from raftlab.verdict.facts import Fault

ELECTION_S = 1.0  # twice the maximum election timeout: time for two elections
LEADER_S = 10.0  # simulated time in which a majority must elect a leader …
AGREE_S = 10.0  # … and in which a command must be committed, or at least replicated to more servers
RETRY_S = 2.0  # time after which an uncommitted command is proposed again
REPLIES = ("AppendReply", "VoteReply", "SnapshotReply")
MESSAGES_PER_S_MAX = 2_000  # in simulated time; the lessons need less than 1,000
UNRELIABLE = Conditions(loss=0.1, delay_s_max=0.027)


def too_many_messages() -> TooManyMessagesError:
    problem = Text(t"The servers sent more than {MESSAGES_PER_S_MAX:,} messages within one second.")
    return TooManyMessagesError(problem)


class ScenarioCluster(ABC):
    """The operations that do not depend on how the servers are simulated."""

    def __init__(self, servers: int) -> None:
        self.names = [f"n{number}" for number in range(1, servers + 1)]
        self.connected = set(self.names)
        self.events: list[str] = []
        self.proposed: set[bytes] = set()  # a leader can add commands of its own at the start of its term

    @abstractmethod
    def note(self, what: str) -> None:
        """Add a line to the run's event list, which shows faults and commands but not messages."""

    @abstractmethod
    def one(self, servers: int, command: bytes | None = None) -> int:
        """Propose a command until this many servers have applied it. Returns its index."""

    @abstractmethod
    def _set_connected(self, names: set[str]) -> None: ...

    @abstractmethod
    def _set_conditions(self, conditions: Conditions) -> None: ...

    def disconnect(self, *names: str) -> None:
        """Disconnect these servers from all others, and from each other."""
        self.note(Text(t"disconnect {', '.join(names)}"))
        self._set_connected(self.connected - set(names))

    def connect(self, *names: str) -> None:
        """Reconnect these servers (default: all)."""
        self.note(Text(t"connect {', '.join(names or ['all servers'])}"))
        self._set_connected(self.connected | set(names or self.names))

    def unreliable(self, conditions: Conditions = UNRELIABLE) -> None:
        """Drop and delay messages (by default, 10% are dropped)."""
        self.note("the network drops and delays messages")
        self._set_conditions(conditions)

    def reliable(self) -> None:
        self.note("the network is reliable again")
        self._set_conditions(Conditions())

    def others(self, name: str) -> list[str]:
        """The other servers in name order, starting after this one and wrapping around."""
        place = self.names.index(name)
        return self.names[place + 1 :] + self.names[:place]

    def some(self, count: int, servers: int) -> None:
        """Commit this many commands, one at a time."""
        for _ in range(count):
            self.one(servers)


class LessonCluster(ScenarioCluster):
    """Servers that can be disconnected, crashed and restarted, and that must agree on commands."""

    def __init__(self, servers: int, seed: int = 0, make_raft: RaftFactory = Raft, **options: Any) -> None:
        super().__init__(servers)
        self.world = World.cluster(servers, seed=seed, make_raft=make_raft, **options)
        self.world.checker.counts_votes_at_once = False  # a class may handle its messages with the next tick
        self.rng = self.world.rng
        self.asks_only_leaders = False  # otherwise, clients can send commands to any server
        self.agree_s = AGREE_S
        self._commands = 0
        self._second = 0
        self._sent = 0
        self._duplicates: dict[str, tuple[float, Received]] = {}  # the latest one and its time, by receiver
        self.world.watchers.append(self._limit_messages)

    def note(self, what: str) -> None:
        self.events.append(Text(t"{self.world.now_s:6.2f} s  {what}"))

    def _limit_messages(self, _server: Server) -> None:
        if int(self.world.now_s) > self._second:
            self._second = int(self.world.now_s)
            self._sent = self.messages()
        if self.messages() - self._sent > MESSAGES_PER_S_MAX:
            raise too_many_messages()

    # -- faults --------------------------------------------------------------------------------------------------------

    @property
    def faults(self) -> list[Fault]:
        return recorded_faults(self.world)

    def _set_connected(self, names: set[str]) -> None:
        self.connected = names
        isolated = [[name] for name in self.names if name not in names]
        self.world.network.cut(split([sorted(names), *isolated]))

    def _set_conditions(self, conditions: Conditions) -> None:
        self.world.network.conditions = conditions

    def mute(self, name: str) -> None:
        """Drop all outgoing messages from this server. Incoming messages still arrive."""
        self.note(Text(t"all messages from {name} are dropped"))
        self.world.network.cut(one_way(name, self.names, deaf=False), keep_in_flight=True)

    def repeat_requests(self) -> None:
        """From now on, deliver each request with new entries twice in a row, before a follower's next tick.

        Retries are not repeated, because the copies would multiply if a leader responds to each reply.
        """
        world = self.world
        repeated: set[tuple[str, int, int]] = set()  # receiver, term and last index

        def repeat(sender: str, to: str, message: PeerMessage, arrives_s: float | None) -> None:
            if arrives_s is None or not isinstance(message, AppendEntries) or not message.entries:
                return
            if (request := (to, message.term, message.entries[-1].index)) not in repeated:
                repeated.add(request)
                copy = Received(sender, world.servers[sender].disk.incarnation, message, "")
                world.at(arrives_s - world.now_s, self.deliver_duplicate, to, copy)

        self.note("for the whole run, new entries arrive twice")
        world.network.on_send = repeat

    def deliver_duplicate(self, to: str, copy: Received) -> None:
        if self.is_up(to):
            self._duplicates[to] = (self.world.now_s, copy)
        self.world.network.repeat(to, copy)

    def latest_duplicates(self) -> list[str]:
        """One event for each receiver, because all the duplicates of a run would hide its faults."""
        return [
            Text(
                t"at {at_s:.2f} s, {to} got its latest duplicate: "
                t"{type(copy.message).__name__} of term {copy.message.term} from {copy.sender}"
            )
            for to, (at_s, copy) in sorted(self._duplicates.items())
        ]

    def is_up(self, name: str) -> bool:
        return self.world.servers[name].up

    def crash(self, *names: str) -> None:
        for name in names:
            if self.world.servers[name].up:
                self.note(Text(t"crash {name}"))
                self.world.crash(name)

    def restart(self, *names: str) -> None:
        """Restart and reconnect these servers."""
        for name in names:
            self.world.restart(name)
        self.connect(*names)

    # -- elections -----------------------------------------------------------------------------------------------------

    def leaders(self) -> list[Server]:
        """The connected leaders in the latest term that has a leader."""
        leaders = [server for server in self._up() if server.core.status().role.value == "leader"]
        newest = max((server.core.status().term for server in leaders), default=0)
        return [server for server in leaders if server.core.status().term == newest]

    def current_leader(self) -> str:
        """The leader at this moment, connected or not; "" if there is none."""
        leader = self.world.leader()
        return leader.node_id if leader else ""

    def leader(self) -> str:
        """Wait until a majority follows one connected leader. Returns its name."""
        first_line = len(self.world.trace)
        limit_s = max(LEADER_S, self.agree_s)
        deadline_s = self.world.now_s + limit_s
        while True:
            if self.world.now_s >= deadline_s:
                problem = Text(
                    t"{len(self._up())} of {len(self.names)} servers are connected but did not elect a leader within "
                    t"{limit_s} s."
                )
                if self.leaders():  # the others have left its term
                    raise RuleBrokenError(problem, rule=advice.NEWER_TERM, stalls=True)
                raise self._stalled(problem, first_line)

            terms = [server.core.status().term for server in self._up()]
            for leader in self.leaders():  # at most one: the world checks it
                if 2 * terms.count(leader.core.status().term) > len(self.names):
                    return leader.node_id
            self.wait(0.01)

    def _stalled(self, problem: str, first_line: int) -> StalledError:
        """Say what has kept repeating since this line of the trace, and add the evidence to the events."""
        stall = diagnose(self.world, self._up(), first_line)
        for evidence in stall.evidence:
            self.note(evidence)
        wrong_peers = [raft.wrong_peers for raft in self._classes().values() if raft.wrong_peers]
        return StalledError(Text(t"{problem} {stall.summary}"), [*wrong_peers[:1], *stall.usual_causes])

    def _classes(self) -> dict[str, RuleCheckingServer]:
        """The running servers, except for the built-in ones."""
        cores = {name: server.core for name, server in self.world.servers.items() if server.up}
        return {name: core.raft for name, core in cores.items() if hasattr(core, "raft")}

    def _up(self) -> list[Server]:
        return [self.world.servers[name] for name in sorted(self.connected) if self.world.servers[name].up]

    def terms(self) -> set[int]:
        """The terms of the connected servers."""
        return {server.core.status().term for server in self._up()}

    def wait(self, seconds: float = ELECTION_S) -> None:
        self.world.run_for(seconds)

    # -- agreement -----------------------------------------------------------------------------------------------------

    def command(self) -> bytes:
        self._commands += 1
        return noop_command(f"{self._commands}")

    def start(self, name: str, command: bytes | None = None) -> int:
        """Propose a command at this server. Returns its index in the log; 0 if the server rejected it."""
        command = command or self.command()
        self.proposed.add(command)
        server = self.world.servers[name]
        if not server.up or (self.asks_only_leaders and server.core.status().role is not Role.LEADER):
            return 0

        self.world.propose(command, to=name)
        log = server.core.log
        found = [entry.index for entry in log.entries(log.first_index, log.last_index) if entry.data == command]
        return found[-1] if found else 0

    def agreed(self, index: int, command: bytes) -> int:
        """The number of servers that have applied this command at this index."""
        seen = self.world.checker.seen
        term = seen.committed[index - 1].entry_term if index <= seen.commit_index else None
        if term is None or seen.entries[index, term][1:] != (EntryKind.COMMAND, command):
            return 0
        return sum(server.replica.last_applied >= index for server in self.world.servers.values() if server.up)

    def one(self, servers: int, command: bytes | None = None) -> int:
        """Propose a command until this many servers have applied it, and return its index.

        One proposal may not be enough, because a leader may be deposed. Raises StalledError if the servers are stuck.
        """
        command = command or self.command()
        first_line = len(self.world.trace)
        fewest_missing = self._missing()
        deadline_s = self.world.now_s + self.agree_s

        while self.world.now_s < deadline_s:
            # A leader may send only one entry per heartbeat, so followers that are catching up get more time.
            if self._missing() < fewest_missing:
                fewest_missing = self._missing()
                deadline_s = self.world.now_s + self.agree_s

            index = self._start_at_leader(command)
            if not index:
                self.wait(0.02)  # for an election
            elif self._is_applied_soon(index, command, servers):
                return index

        raise self._stalled(
            Text(
                t"The {max(servers, len(self._up()))} connected servers did not all apply a command "
                t"within {self.agree_s} s."
            ),
            first_line,
        )

    def _is_applied_soon(self, index: int, command: bytes, servers: int) -> bool:
        """Wait for this many servers to apply the command, but only until it is time to propose it again."""
        retry_at_s = self.world.now_s + RETRY_S
        while self.world.now_s < retry_at_s:
            if self.agreed(index, command) >= servers:
                return True
            self.wait(0.005)
        return False

    def _start_at_leader(self, command: bytes) -> int:
        """Propose the command at a connected leader. Returns its index; 0 if no leader accepts it."""
        for leader in self.leaders():
            if index := self.start(leader.node_id, command):
                return index
        return 0

    def _missing(self) -> int:
        """The total number of entries by which the connected servers lag behind the longest log."""
        indexes = [server.core.log.last_index for server in self._up()]
        return sum(max(indexes) - index for index in indexes)

    def copied(self) -> None:
        """Wait until all connected servers have caught up, without proposing another command."""
        first_line = len(self.world.trace)
        deadline_s = self.world.now_s + self.agree_s
        while self._missing():
            if self.world.now_s >= deadline_s:
                raise self._stalled(
                    Text(t"A follower did not receive the latest entries within {self.agree_s} s."), first_line
                )
            self.wait(0.01)

    def wait_applied(self, name: str) -> None:
        """Wait until this server has applied its whole log."""
        server = self.world.servers[name]
        last = server.core.log.last_index
        self.world.run(until=lambda: server.replica.last_applied >= last)

    def finish(self) -> None:
        """Commit a final command, and check that the client history is linearizable."""
        world = self.world
        world.clients_stopped = True
        self.one(len(self.names))
        if world.clients:
            world.stop_clients()
            final_reads(world)
            check_linearizable(world)

    def committed_commands(self) -> list[bytes]:
        """All committed commands, in order."""
        seen = self.world.checker.seen
        slots = [seen.entries[position, each.entry_term or 0] for position, each in enumerate(seen.committed, 1)]
        return [data for _, kind, data in slots if kind == EntryKind.COMMAND]

    # -- membership ----------------------------------------------------------------------------------------------------

    def add_server(self) -> str:
        """Start a server with an empty disk, which is not a member yet. Returns its name."""
        self.names.append(self.world.add_server().node_id)
        self.connect(self.names[-1])
        return self.names[-1]

    def members(self) -> list[str]:
        """The members according to the leader; [] if there is no leader."""
        leader = self.world.leader()
        return [voter.node_id for voter in leader.core.status().membership.voters] if leader else []

    def configuration_of(self, name: str) -> frozenset[str]:
        """The latest members in the log of this class, even if unsaved; none if no class runs under this name."""
        raft = self._classes().get(name)
        return latest_members(raft.log) if raft else frozenset()

    def propose_members(self, *names: str) -> None:
        """Ask the leader for this configuration, once."""
        servers = self.world.servers
        self.world.change(tuple(Member(name, incarnation=servers[name].disk.incarnation) for name in names), ())

    def change(self, *names: str) -> None:
        """Add or remove one member, and wait until the change is committed."""
        self.note(Text(t"change the membership to {', '.join(names)}"))
        deadline_s = self.world.now_s + self.agree_s
        retry_at_s = self.world.now_s + RETRY_S
        while True:
            if self.world.now_s >= retry_at_s:  # without a no-op, a new leader commits nothing until it gets a command
                self._start_at_leader(self.command())
                retry_at_s += RETRY_S
            if leader := self.world.leader():
                if self.members() != list(names):
                    self.propose_members(*names)
                elif self.world.checker.seen.commit_index >= leader.core.log.last_index:
                    return  # without a no-op, a new leader does not know yet what its predecessor has committed

            # A safe design may refuse to remove its leader.
            keeps_itself = leader and leader.node_id in set(self.members()) - set(names)
            demand = expect_progress if keeps_itself else partial(expect, stalls=True)
            demand(self.world.now_s < deadline_s, t"The change was not committed within {self.agree_s} s.")
            self.wait(0.05)

    # -- budgets -------------------------------------------------------------------------------------------------------

    def messages(self) -> int:
        return self.world.network.messages.total()

    def sent_bytes(self) -> int:
        return self.world.network.sent_bytes.total()

    def longest_log(self) -> int:
        """The most entries that any server has on disk."""
        return max(len(server.disk.log.entries) for server in self.world.servers.values())

    def calls(self) -> int:
        """Number of requests sent. The MIT labs count an RPC and its reply as one."""
        return sum(count for kind, count in self.world.network.messages.items() if kind not in REPLIES)
