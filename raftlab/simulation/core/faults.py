"""The simulator's faults and administrative operations, one function per kind.

A function raises ImpossibleError if its fault cannot be injected, for example because there is no leader. Such faults
are not counted. To wait, a function yields a number of seconds. `PlannedFault.seconds` is the fault's duration.
"""

import random
from collections.abc import Callable, Generator, Iterable, Iterator, Sequence
from contextlib import suppress
from copy import deepcopy
from functools import partial

import msgspec

from raft_zmq.core.inputs import DiskChanged, ReportUnreachable, Tick
from raft_zmq.core.membership import Member, Membership
from raftlab.simulation.core import network
from raftlab.simulation.core.disk import CoreDisk, CorruptDiskError
from raftlab.simulation.core.network import Conditions
from raftlab.simulation.core.routes import Routes
from raftlab.simulation.core.server import STAGES, Server
from raftlab.simulation.core.simulation import Steps
from raftlab.simulation.core.world import World, noop_command

# The kinds of faults, by what they affect. Each kind is a method of `CoreFaults`.
NETWORK = "isolate lonely_leader split ring bridge deaf mute loss duplication delay unreachable"
PROCESSES = "late_start crash crash_all crash_in_round pause"
CLOCKS = "clock_jump clock_freeze clock_drift"
DISKS = "failed_sync full_disk slow_disk ailing_disk flip_entry flip_snapshot flip_chunk old_copy wipe"
OPERATIONS = "transfer snapshot"
MEMBERSHIP = "add_learner promote demote replace_member remove_member remove_leader retire"
ADDRESSES = "move move_all replace_machine swap_addresses"
ALL = f"{NETWORK} {PROCESSES} {CLOCKS} {DISKS} {OPERATIONS} {MEMBERSHIP}"
KINDS = [*ALL.split(), *ADDRESSES.split()]

# Events caused by these faults. Each must occur at least once in a large batch.
EVENTS = """
    message_lost message_duplicated message_delayed message_cut
    kept_write lost_write torn_write start_refused disk_replaced old_copy_used lost_entries_found snapshot_rejected
    restart snapshot_taken snapshot_installed snapshot_gone transfer_done
    learner_added member_promoted member_demoted member_replaced member_removed leader_removed
    all_disks_restored unanimous_election
"""
CONSEQUENCES = [*EVENTS.split(), *(f"crash_{stage}" for stage in STAGES)]

POLL_S = 0.1  # interval at which a fault checks whether the cluster can tolerate it now
SPARE_SERVERS = 4  # maximum number of servers added to the initial members
VOTERS_MIN = 2


class PlannedFault(msgspec.Struct, frozen=True):
    """A planned fault. `choice` seeds the random choices, such as which server is affected."""

    at_s: float
    kind: str
    seconds: float
    choice: int


class ImpossibleError(Exception):
    """The fault cannot be injected in the current state."""


def require(condition: object) -> None:
    """Raise ImpossibleError if the condition is false."""
    if not condition:
        raise ImpossibleError


class CoreFaults:
    """Injects only those faults that the simulated cluster can tolerate, and restarts crashed servers."""

    def __init__(self, world: World, faults: Iterable[PlannedFault]) -> None:
        self.world = world
        self.rng = random.Random(0)  # for the current fault
        self.seconds = 0.0  # duration of the current fault
        self.over = False  # no more faults; crashed servers restart immediately
        self.retired: set[str] = set()  # servers that do not restart
        self.routes: Routes | None = None  # created by the first address fault
        world.on_crash = self._crashed
        for fault in faults:
            world.at(fault.at_s, self._inject, fault)

    def _inject(self, fault: PlannedFault) -> None:
        if self.over:
            return
        self.rng = random.Random(fault.choice)
        self.seconds = fault.seconds
        self.world.note("world", "fault", fault.kind)
        with suppress(ImpossibleError):
            self.world.play(getattr(self, fault.kind)() or iter(()))
            self.world.counts[fault.kind] += 1

    def _crashed(self, server: Server) -> None:
        self.world.at(0.05 if self.over else self.seconds * self.rng.random(), self.restart, server)

    def restart(self, server: Server) -> None:
        """Start a server that is down, replacing its disk with an empty one if it is corrupt."""
        if server.up or server.node_id in self.retired:
            return
        self.world.counts["restart"] += 1
        try:
            server.start()
        except CorruptDiskError as error:
            self.world.note(server.node_id, "start_refused", str(error))
            self.world.wipe(server.node_id)
            server.start()

    def fail_minority(self) -> None:
        """Kill as many voters as the cluster can tolerate. They stay down until `end`."""
        voters = [member.node_id for member in self._leader().core.status().membership.voters]
        for node_id in self.rng.sample(voters, (len(voters) - 1) // 2):
            self.retired.add(node_id)
            self.world.crash(node_id)

    def end(self) -> None:
        """Clear all faults: heal the network, free disk space and restart crashed servers."""
        self.over = True
        world = self.world
        world.heal()
        world.network.conditions = network.NORMAL
        if self.routes:
            self.routes.end_swap()
        self.retired -= self._members_in_use()
        for server in list(world.servers.values()):
            server.end_faults()
            self.restart(server)

    # -- choosing servers ----------------------------------------------------------------------------------------------

    def _leader(self) -> Server:
        leader = self.world.leader()
        if leader is None:
            raise ImpossibleError
        return leader

    def _some_server(self) -> Server:
        """A random running server, biased toward the leader."""
        leader = self.world.leader()
        if leader is not None and self.rng.random() < 0.4:
            return leader
        up = [server for server in self.world.servers.values() if server.up]
        require(up)
        return self.rng.choice(up)

    def _members(self) -> list[str]:
        """All servers that are not retired, in random order."""
        names = [name for name in self.world.servers if name not in self.retired]
        self.rng.shuffle(names)
        return names

    # -- fault tolerance limits ----------------------------------------------------------------------------------------

    def may_lose_disk(self, node_id: str, *older: Membership, others: Callable[[CoreDisk], bool] = bool) -> bool:
        """Whether every group of voters keeps a majority with intact disks if this server loses its disk.

        `others` is an extra condition on that majority's disks (default: none), and `older` lists additional
        configurations to consider. Before the first commit the voters are unknown, so only a minority of the initial
        members may lose their disks.
        """
        minority = (len(self.world.first_members) - 1) // 2
        lost = self.world.counts["disk_replaced"] + len(self.retired)
        if not self.world.checker.seen.commit_index and lost >= minority:
            return False
        return all(self._keeps_majority(group, node_id, others) for group in self._voter_groups(older))

    def _voter_groups(self, older: Iterable[Membership]) -> Iterator[Sequence[Member]]:
        """The voters of all configurations that a server uses or may use soon.

        A voter whose incarnation is not yet recorded in the configuration is treated like one without a disk.
        """
        for membership in (*older, *self._memberships_in_use()):
            soon = [(*membership.voters, learner) for learner in membership.learners if learner.auto_promote]
            for group in filter(None, (membership.voters, membership.outgoing, *soon)):
                yield [msgspec.structs.replace(member, incarnation=member.incarnation or "unknown") for member in group]

    def _memberships_in_use(self) -> Iterator[Membership]:
        """The requested configurations, plus those in each server's log, starting with the last committed one."""
        for name, server in self.world.servers.items():
            if server.up:
                yield from (membership for _, membership in server.service.requested.values())
            known = [] if name in self.retired else self.world.checker.memberships.get(name, [])
            committed = [index for index, _ in known if index <= self.world.checker.seen.commit_index]
            yield from (membership for index, membership in known if index >= max(committed, default=0))

    def _members_in_use(self) -> set[str]:
        return {node_id for membership in self._memberships_in_use() for node_id in membership.node_ids()}

    def _keeps_majority(
        self, group: Sequence[Member], lost: str = "", others: Callable[[CoreDisk], bool] = bool
    ) -> bool:
        disks = [self._intact_disk(member) for member in group if member.node_id != lost]
        return 2 * sum(disk is not None and others(disk) for disk in disks) > len(group)

    def _intact_disk(self, member: Member) -> CoreDisk | None:
        server = self.world.servers.get(member.node_id)
        if server is None or member.node_id in self.retired or server.disk.damage or server.disk.outdated:
            return None
        return server.disk if member.incarnation in ("", server.disk.incarnation) else None

    # -- the network ---------------------------------------------------------------------------------------------------

    def cut(self, links: list[tuple[str, str]]) -> None:
        """Block these links for a while."""
        self.world.network.cut(links, keep_in_flight=self.rng.random() < 0.5)
        self.world.at(self.seconds, self.world.heal)
        if self.rng.random() < 0.3:
            for sender, to in links:
                self.world.servers[sender].deliver(ReportUnreachable(to))
        require(links)

    def isolate(self) -> None:
        self.cut(network.isolate(self._some_server().node_id, self._members()))

    def lonely_leader(self) -> None:
        """Isolate the leader and send it requests, creating entries that the next leader will overwrite."""
        leader = self._leader()
        self.cut(network.isolate(leader.node_id, self._members()))
        commands = [noop_command(f"{self.world.now_s}/{number}") for number in range(self.rng.randint(1, 10))]
        self.world.propose(*commands, to=leader.node_id)
        with suppress(ImpossibleError):
            self.rng.choice([self.remove_member, self.demote, self.add_learner])()
        self.world.propose(*commands, to=leader.node_id)

    def split(self) -> None:
        names = self._members()
        middle = self.rng.randint(1, max(1, len(names) - 1))
        self.cut(network.split([names[:middle], names[middle:]]))

    def ring(self) -> None:
        self.cut(network.ring(self._members()))

    def bridge(self) -> None:
        self.cut(network.bridge(self._members()))

    def deaf(self) -> None:
        self.cut(network.one_way(self._some_server().node_id, self._members(), deaf=True))

    def mute(self) -> None:
        self.cut(network.one_way(self._some_server().node_id, self._members(), deaf=False))

    def _conditions(self, conditions: Conditions) -> Steps:
        self.world.network.conditions = conditions
        yield self.seconds
        self.world.network.conditions = network.NORMAL if self.over else self.world.options.conditions

    def loss(self) -> Steps:
        return self._conditions(Conditions(loss=self.rng.choice([0.1, 0.3, 0.5])))

    def duplication(self) -> Steps:
        return self._conditions(Conditions(duplication=0.5, delay_s_max=0.05))

    def delay(self) -> Steps:
        return self._conditions(Conditions(straggler=0.3, straggler_s=self.rng.choice([0.1, 0.5, 1.5])))

    def unreachable(self) -> None:
        self._some_server().deliver(ReportUnreachable(self.rng.choice(self._members())))

    # -- addresses -----------------------------------------------------------------------------------------------------

    def _routes(self) -> Routes:
        if self.routes is None:
            self.routes = Routes(self.world)
            self.world.network.leads_to = self.routes.leads_to
        return self.routes

    def move(self) -> None:
        """Restart a server at a new address, which the other servers must learn from it."""
        server = self._some_server()
        server.crash("moved")
        self._routes().move([server.node_id], informed=server.node_id)

    def move_all(self) -> None:
        """Restart all servers at new addresses, which are listed only in one member's settings."""
        members = sorted({*(self._members_in_use() or self.world.first_members)} - self.retired)
        self.crash_all()
        self._routes().move(list(self.world.servers), informed=self.rng.choice(members))

    def replace_machine(self) -> Steps:
        """Move a server to a new machine, with an empty disk and a new address."""
        server = self._some_server()
        if (yield from self._wipe(server)):
            self._routes().move([server.node_id], informed=server.node_id)

    def swap_addresses(self) -> Steps:
        """Briefly swap the addresses of two servers, as a stale DNS cache might."""
        names = self._members()[:2]
        require(len(names) == 2)
        self._routes().swap(*names)
        yield self.seconds
        self._routes().end_swap()

    # -- processes and clocks ------------------------------------------------------------------------------------------

    def crash(self) -> None:
        self._some_server().crash("killed")

    def late_start(self) -> Steps:
        """Start a minority of the initial members only after the others have created the cluster."""
        initial = self.world.first_members
        late = initial[len(initial) - self.rng.randint(0, (len(initial) - 1) // 2) :]
        require(late and not (self.world.checker.seen.commit_index or self.world.counts["disk_replaced"]))
        self.retired.update(late)
        for node_id in late:
            self.world.crash(node_id)
        seconds = self.seconds
        while not self.world.checker.seen.commit_index and not self._hold_the_only_log(late):
            yield seconds
        self.retired.difference_update(late)
        for node_id in late:
            self.restart(self.world.servers[node_id])

    def _hold_the_only_log(self, node_ids: Sequence[str]) -> bool:
        """If so, the other servers can neither elect a leader nor be bootstrapped again."""
        holders = {node_id for node_id, server in self.world.servers.items() if server.disk.log.last_index}
        return bool(holders) and holders <= set(node_ids)

    def crash_all(self) -> None:
        for server in list(self.world.servers.values()):
            if server.up:
                server.crash("killed along with all other servers")

    def crash_in_round(self) -> None:
        server = self._some_server()
        stage = self.rng.choice([*STAGES, "received", "received"])
        for each in self.world.servers.values() if stage == "received" else [server]:  # few receive a snapshot
            each.crash_at = stage

    def pause(self) -> None:
        self._some_server().pause(self.seconds)

    def clock_jump(self) -> None:
        server = self._some_server()
        server.clock.jump(self.world.now_s, self.seconds)
        server.deliver(Tick())

    def clock_freeze(self) -> None:
        server = self._some_server()
        server.clock.freeze(self.world.now_s, self.seconds)
        server.deliver(Tick())

    def clock_drift(self) -> None:
        drift = self.world.options.drift_max
        require(drift)
        server = self._some_server()
        server.clock.drift(self.world.now_s, 1 + self.rng.uniform(-drift, drift))
        server.deliver(Tick())

    # -- disks ---------------------------------------------------------------------------------------------------------

    def failed_sync(self) -> None:
        self._some_server().disk.failing_sync = True

    def full_disk(self) -> Steps:
        disk = self._some_server().disk
        disk.full = True
        yield self.seconds
        disk.full = False

    def slow_disk(self) -> Steps:
        server = self._some_server()
        server.sync_s = (0.01, self.rng.choice([0.05, 0.3, 1.0]))
        yield self.seconds
        server.sync_s = self.world.options.sync_s

    def ailing_disk(self) -> Steps:
        """Report to a server that its disk is full."""
        server = self._some_server()
        server.deliver(DiskChanged(True))
        yield self.seconds
        server.deliver(DiskChanged(False))

    def _disk_to_damage(self) -> CoreDisk:
        """Crash a server and return its disk, if the cluster can tolerate the loss."""
        server = self._some_server()
        require(self.may_lose_disk(server.node_id))
        server.crash("with its disk")
        return server.disk

    def flip_entry(self) -> None:
        disk = self._disk_to_damage()
        require(len(disk.log.entries) > 1)  # corruption in the last record looks like a torn write
        disk.damage = "a log entry does not match its checksum"

    def flip_snapshot(self) -> None:
        disk = self._disk_to_damage()
        require(disk.snapshot.index)
        disk.damage = "the snapshot does not match its checksum"

    def flip_chunk(self) -> None:
        for server in self.world.servers.values():
            server.disk.flips_next_chunk = True

    def old_copy(self) -> Steps:
        """Copy a server's disk and later restore the copy, as if from a backup.

        The restore waits until the disk has newer data, and the other servers can make up for what the copy lacks.
        """
        server = self._some_server()
        old, (_, membership) = deepcopy(server.disk), self.world.checker.memberships[server.node_id][-1]
        old.crash(self.rng)
        yield self.seconds
        while not self.over and server.disk.incarnation == old.incarnation:
            newer = server.disk.log.last_index > old.log.last_index
            if newer and self.may_lose_disk(server.node_id, membership, others=partial(_makes_up_for, old, server)):
                server.crash("with an old copy of its disk")
                server.disk, old.outdated = old, True
                self.world.checker.disk_restored(server.node_id, old)
                self.world.counts["old_copy_used"] += 1
                return
            yield POLL_S

    def wipe(self) -> Steps:
        """Replace a server's disk with an empty one, as soon as the cluster can tolerate it."""
        return self._wipe(self._some_server())

    def _wipe(self, server: Server) -> Generator[float, None, bool]:
        """Wipe the disk once the cluster can tolerate the loss. Returns whether the disk was wiped."""
        while not self.over and server.node_id not in self.retired:
            if server.up and self.may_lose_disk(server.node_id):
                server.crash("with its disk")
                self.world.wipe(server.node_id)
                return True
            yield POLL_S
        return False

    # -- operations ----------------------------------------------------------------------------------------------------

    def transfer(self) -> None:
        target = self.rng.choice(["", self.rng.choice(self._members())])
        require(self.world.transfer(target))

    def snapshot(self) -> None:
        require(self._some_server().write_snapshot(self.seconds / 10))

    def _change(
        self, what: str, removed: Sequence[str], new_voters: Sequence[Member] = (), new_learners: Sequence[Member] = ()
    ) -> None:
        """Request a membership change, unless the new majority would include damaged disks."""
        current = self._current()
        voters = (*(member for member in current.voters if member.node_id not in removed), *new_voters)
        learners = (*(member for member in current.learners if member.node_id not in removed), *new_learners)
        require(len(voters) >= VOTERS_MIN and self._keeps_majority(voters))
        self.world.change(voters, learners, what)

    def _current(self) -> Membership:
        return self._leader().core.status().membership

    def add_learner(self) -> None:
        current = self._current()
        outside = [name for name in self.world.servers if current.member(name) is None and name not in self.retired]
        name = self.rng.choice(outside) if outside and self.rng.random() < 0.5 else self._new_server()
        self._change("learner_added", [], new_learners=[Member(name, auto_promote=self.rng.random() < 0.5)])

    def _new_server(self) -> str:
        require(len(self.world.servers) < len(self.world.first_members) + SPARE_SERVERS)
        return self.world.add_server().node_id

    def promote(self) -> None:
        current = self._current()
        require(current.learners)
        chosen = self.rng.choice(current.learners)
        self._change("member_promoted", [chosen.node_id], new_voters=[chosen])

    def demote(self) -> None:
        chosen = self.rng.choice(self._current().voters)
        learner = msgspec.structs.replace(chosen, auto_promote=self.rng.random() < 0.5)
        self._change("member_demoted", [chosen.node_id], new_learners=[learner])

    def replace_member(self) -> None:
        """Replace a voter with a learner in one change."""
        current = self._current()
        require(current.learners)
        gone, new = self.rng.choice(current.voters), self.rng.choice(current.learners)
        self._change("member_replaced", [gone.node_id, new.node_id], new_voters=[new])

    def remove_member(self) -> None:
        names = self._current().node_ids()
        down = [name for name in names if not self.world.servers[name].up]
        self._change("member_removed", [self.rng.choice(down or names)])

    def remove_leader(self) -> None:
        leader = self._leader().node_id
        require(self._current().member(leader))
        self._change("leader_removed", [leader])

    def retire(self) -> None:
        """Permanently stop a server that is no longer in any configuration and cannot be added back."""
        require(not self.world.options.grow_to)
        in_use = self._members_in_use() or self.world.first_members
        running = [name for name, server in self.world.servers.items() if server.up and name not in in_use]
        require(running)
        self.retired.add(running[0])
        self.world.servers[running[0]].crash("retired")


def _makes_up_for(old: CoreDisk, server: Server, other: CoreDisk) -> bool:
    return _exposes(old, other) or _covers(server, other)


def _exposes(old: CoreDisk, other: CoreDisk) -> bool:
    """Whether another disk has stored that the server acknowledged more than its old copy holds."""
    last_entry = old.log.term_at(old.log.last_index) or 0, old.log.last_index
    marks = (mark for mark in other.hard_state.acknowledged if mark.incarnation == old.incarnation)
    return any(mark.position > last_entry for mark in marks)


def _covers(server: Server, other: CoreDisk) -> bool:
    """Whether another disk holds the server's entire log and can no longer vote for anyone else in its term.

    Until a leader detects the old copy, the server's votes still count, and it may vote twice in its term.
    """
    log, term, state = server.disk.log, server.disk.hard_state.current_term, other.hard_state
    voted = state.current_term > term or (state.current_term == term and state.voted_for not in ("", server.node_id))
    return voted and other.log.has(log.last_index, log.term_at(log.last_index))
