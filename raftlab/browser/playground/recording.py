"""A simulated cluster that a visitor injects faults into, and the records that the web page draws it from.

The network is slowed down so that messages stay visible: each takes a tenth of an election timeout. Pre-vote and
check-quorum are off, so that the servers follow Figure 2 of the paper, which visitors read first.
"""

import hashlib
import random
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from typing import Any, assert_never

import msgspec

from raft_zmq.core.inputs import Tick
from raft_zmq.core.interface import RaftFactory, Role
from raft_zmq.core.interface import Status as CoreStatus
from raft_zmq.core.membership import Member, Membership
from raft_zmq.core.messages import AppendEntries, AppendReply, EntryKind, PeerMessage, VoteReply, VoteRequest
from raft_zmq.core.messages import Entry as LogEntry
from raft_zmq.core.raft import Raft
from raft_zmq.errors import InvariantError, SettingsError
from raft_zmq.wire.client_messages import Done, Response
from raft_zmq.wire.commands import Get
from raft_zmq.wire.descriptions import describe
from raftlab.base.texts import Text, said
from raftlab.browser.playground import own_raft
from raftlab.browser.playground.happened import done
from raftlab.browser.playground.harm import FirstInvariant, Harm, HarmError
from raftlab.browser.playground.moment import Moment, Sentences, has_vote, log_of
from raftlab.browser.playground.plan import ActionName, PlaygroundPlan, VisitorAction, find_bug
from raftlab.browser.playground.proposals import Proposals
from raftlab.browser.playground.story import is_stale, tell
from raftlab.experiments.judging.expectations import Observed, Status
from raftlab.experiments.judging.judge import check, verdict
from raftlab.experiments.our_nodes.simulated_faults import SimulatedFaults, evidence_of
from raftlab.experiments.plan.experiment_format import Experiment, Step
from raftlab.experiments.plan.targets import Effect, Link, TargetedFault
from raftlab.experiments.steps import play
from raftlab.simulation.core.checker import ViolationError
from raftlab.simulation.core.failure import explain, sentence
from raftlab.simulation.core.network import Conditions, isolate
from raftlab.simulation.core.options import Options
from raftlab.simulation.core.server import Server, no_bug
from raftlab.simulation.core.trace import as_text
from raftlab.simulation.core.world import World, noop_command
from raftlab.verdict.facts import Expectation
from raftlab.verdict.verdict import Violation

OPTIONS: dict[str, Any] = {
    "pre_vote": False,
    "check_quorum": False,
    "detect_old_copies": False,  # its syncs would change the runs of shared links
    "election_timeout_s_min": 0.3,
    "election_timeout_s_max": 0.6,
    "heartbeat_interval_s": 0.1,
    # Entries are sent one at a time, so that a visitor can stop a leader between two of them (Figure 8).
    "append_bytes_max": 50,
    "inflight_messages_max": 1,
    "think_s": 0.4,
}
AGREEMENT_S_MAX = 5.0  # under a heavy load, the followers are always an entry behind
WARM_UP_S = 0.5  # between the servers' agreement and the first step of an experiment
COOL_DOWN_S = 1.0  # between the last step and the verdict, which can be delayed …
PROOF_S = 8.0  # … by up to this long, because only a later read verifies a write
TIME_FACTOR = 2.0  # this cluster's messages are slow
POLL_S = 0.05
DELAY_S = {"delay_s_min": 0.025, "delay_s_max": 0.04}
LOSS = 0.3  # drop probability during `lose_messages`
SLOW_DISK_S = 0.15
ENTRIES_SHOWN = 24  # a log's newest entries are shown, and always …
COMMITTED_SHOWN = 3  # … the last committed ones and all after them
EVENTS = (
    "became_candidate", "vote_granted", "became_leader", "stepped_down", "log_truncated", "crashed",
    "node_started",
)  # fmt: skip

RESTARTS = ("crashed", "node_started")  # redundant after the action that caused them


class DisplayedEntry(msgspec.Struct, frozen=True, array_like=True):
    """A log entry: its term, and its command as a string ("±" for a membership change, "" for a no-op)."""

    term: int
    text: str


class ServerState(msgspec.Struct, frozen=True, omit_defaults=True):
    """The server state that the page shows. `timer` holds the start and expiry of its election timer."""

    up: bool
    role: str  # a follower without a vote is a "learner", or "removed"
    term: int
    voted_for: str = ""
    stale: bool = False  # whether it leads although a later term has had a leader
    paused: bool = False
    slow: bool = False
    timer: tuple[float, float] | None = None
    commit_index: int = 0
    first_index: int = 1  # of `log`
    log: tuple[DisplayedEntry, ...] = ()
    followers: tuple[tuple[str, int, int], ...] = ()  # leaders only: name, next index, match index


class NetworkState(msgspec.Struct, frozen=True):
    """The links that are cut, each as sender and receiver, and whether the visitor has made all links drop messages."""

    cut: tuple[Link, ...] = ()
    drops: bool = False


class ExperimentOutcome(msgspec.Struct, frozen=True):
    """How an experiment has turned out. After a violation, nothing else is checked, so there are no results."""

    at_s: float
    status: Status
    results: Sequence[Expectation] = ()


class Records(msgspec.Struct):
    """Everything that has happened since the last call, in chronological order."""

    now_s: float = 0.0
    states: list[tuple[float, str, ServerState]] = []
    messages: list[tuple[float, float | None, str, str, str, int]] = []  # sent, received, from, to, kind, entries
    events: list[tuple[float, str, str, Text]] = []  # time, server, name, sentence after the name of the server
    stories: list[tuple[float, Sentences]] = []
    proposals: list[tuple[float, Sentences]] = []
    networks: list[tuple[float, NetworkState]] = []
    violation: Violation | None = None  # the violation that ended the run
    causes: list[tuple[float, Violation]] = []  # an injected bug's violations, after which the run continues
    verdicts: list[ExperimentOutcome] = []  # at an experiment's end, and at its first violation, even a later one


def _options(plan: PlaygroundPlan) -> Options:
    servers, clients, more = plan.servers, plan.clients, {}
    if plan.experiment is not None:
        servers, clients = plan.experiment.nodes, plan.experiment.workload.clients
        # Some experiments demonstrate why these extensions are needed.
        more = {"keys": plan.experiment.workload.keys, "pre_vote": True, "check_quorum": True}
    return Options(servers=servers, clients=clients, conditions=Conditions(**DELAY_S), **{**OPTIONS, **more})


class Playground:
    """One run. A given plan always produces the same run, however it is split into calls to `advance`."""

    def __init__(self, plan: PlaygroundPlan, make_raft: RaftFactory = Raft) -> None:
        self.plan = msgspec.structs.replace(plan, actions=())
        self.make_raft = make_raft
        self.leaders: list[str] = []  # at each action, "" if there was none
        self.world = World(plan.seed, _options(plan), make_raft, find_bug(plan.bug).inject if plan.bug else no_bug)
        self._faults = SimulatedFaults(self.world)
        self._harm, self._checker = Harm(self.world), FirstInvariant()
        self.causes: list[tuple[float, Violation]] = []
        self.violation: Violation | None = None
        self.raised: BaseException | None = None  # an exception from the visitor's class
        self._records = Records()
        self._shown: dict[str, ServerState] = {}
        self._commit_indexes: dict[str, int] = {}  # after each server's last round
        self._timers: dict[str, tuple[float, float]] = {}
        self._network = NetworkState()
        self._leader_term = 0  # the highest term that has had a leader
        self._membership = Membership()  # as in `Moment`
        self._former_members: set[str] = set()
        self._proposals = Proposals()
        self._story: Sentences = ()
        self._proposal: Sentences = ()
        self._traced = 0
        self._acted: VisitorAction | None = None  # in progress
        self._texts: dict[bytes, str] = {}  # display text, by command
        self.world.network.on_send = self._sent
        if plan.bug:
            self.world.checker = self._checker
        self._guard(self.world.start)
        if self.violation is not None and make_raft is not Raft:
            raise SettingsError(self.violation.what) from self.raised  # the class cannot even start
        if plan.experiment is not None:
            self.world.play(self._run(plan.experiment))
        self.world.watchers += [self._server_changed, self._note_commits]
        if plan.bug:
            self.world.watchers += [self._note_cause, self._harm.check]
        self.world.on_crash = self._server_changed
        self._changed()
        for action in plan.actions:
            self.advance(action.at_s)
            self.act(action.name, *action.servers)

    # -- time ----------------------------------------------------------------------------------------------------------

    @property
    def now_s(self) -> float:
        return self.world.now_s

    def advance(self, until_s: float) -> None:
        """Run until this time or the first violation. With an injected bug, continue until its impact is visible."""
        if self.violation is None and until_s > self.now_s:
            self._guard(partial(self._run_until, until_s))

    def _run_until(self, until_s: float) -> None:
        """A graceful shutdown takes its time in one piece. The run then stops where a link to that time would."""
        self.world.run(until_s=until_s)
        if self.now_s > until_s:
            self._run_until(self.now_s)

    def copy(self) -> Playground:
        """A replica of this run so far, for trying out what would happen next."""
        copy = Playground(self.plan, self.make_raft)
        copy.advance(self.now_s)
        return copy

    def _guard(self, run: Callable[[], object]) -> None:
        try:
            run()
        except ViolationError as error:
            self.violation = explain(error.violation, self.world)
        except InvariantError as error:
            self.violation = Violation(what=said(error))
        except HarmError as error:
            self.violation = Violation(what=said(error))
            earlier = [cause for at_s, cause in self.causes if at_s <= error.caused_by_s]
            self._records.causes += [(self.now_s, cause) for cause in earlier[-1:]]  # shown beside the harm
        except Exception as error:
            if self.make_raft is Raft and not self.causes:  # after a violation, the core may fail in any way
                raise
            self.violation, self.raised = Violation(what=own_raft.describe(error)), error
        if self.violation is not None and not self.causes:
            self._fail_experiment()

    def _fail_experiment(self) -> None:
        if self.plan.experiment is not None:
            self._records.verdicts.append(ExperimentOutcome(self.now_s, "failed"))

    # -- actions -------------------------------------------------------------------------------------------------------

    def act(self, name: ActionName, *servers: str) -> None:
        """Perform an action on the cluster now, and record it in the plan."""
        if self.violation is not None:
            return
        action = VisitorAction(self.now_s, name, servers)
        self.plan = msgspec.structs.replace(self.plan, actions=(*self.plan.actions, action))
        leader = self.world.leader()
        self.leaders.append(leader.node_id if leader else "")
        self._note(", ".join(servers), "did", done(self._effect_of(name, servers), servers))
        self._acted = action
        self._guard(partial(self._method_of(name), *servers))
        self._changed()
        self._acted = None

    def _method_of(self, name: ActionName) -> Callable[..., None]:
        match name:
            case "cut":
                return self.cut
            case "heal":
                return self.heal
            case "kill":
                return self.kill
            case "start":
                return self.start
            case "pause":
                return self.pause
            case "resume":
                return self.resume
            case "slow_disk":
                return self.slow_disk
            case "lose_disk":
                return self.lose_disk
            case "lose_messages":
                return self.lose_messages
            case "time_out":
                return self.time_out
            case "write":
                return self.write
            case "read":
                return self.read
            case "add":
                return self.add
            case _:
                assert_never(name)

    def _effect_of(self, name: str, servers: Sequence[str]) -> str:
        """Return the name of the action, or that of its opposite if it toggles a fault that is already active."""
        if name == "slow_disk" and self.world.servers[servers[0]].sync_s[1]:
            return "fast_disk"
        if name == "lose_messages" and self.world.network.conditions.loss:
            return "lose_no_messages"
        return name

    def cut(self, first: str, second: str = "") -> None:
        """Isolate a server, or cut one link."""
        links = [(first, second), (second, first)] if second else isolate(first, list(self.world.servers))
        self._faults.cuts.update(links)
        self._faults.set_network()

    def heal(self, first: str = "", second: str = "") -> None:
        """Heal one link, all of a server's links, or the whole network."""
        ends = {name for name in (first, second) if name}
        self._faults.heal({link for link in self._faults.links() if ends <= set(link)})

    def cut_links(self) -> set[Link]:
        """The pairs of servers that cannot reach each other, each once."""
        return {(sender, other) for sender, other in self._faults.links() if sender < other}

    def kill(self, server: str) -> None:
        if self.world.servers[server].up:
            self.world.crash(server)

    def start(self, server: str) -> None:
        self.world.restart(server)

    def pause(self, server: str) -> None:
        """Suspend the process until `resume`."""
        self.world.servers[server].paused_until_s = float("inf")

    def resume(self, server: str) -> None:
        """Resume a paused process."""
        self.world.servers[server].paused_until_s = 0.0
        self.world.servers[server].deliver(Tick())

    def slow_disk(self, server: str) -> None:
        """Toggle between a slow and a fast disk."""
        found = self.world.servers[server]
        found.sync_s = (0.0, 0.0) if found.sync_s[1] else (SLOW_DISK_S, SLOW_DISK_S)

    def lose_disk(self, server: str) -> None:
        """Restart the server with an empty disk."""
        self.kill(server)
        self.world.wipe(server)
        self.world.restart(server)

    def lose_messages(self) -> None:
        """Toggle random message loss."""
        network = self.world.network
        network.conditions = Conditions(**DELAY_S, loss=0.0 if network.conditions.loss else LOSS)

    def time_out(self, server: str) -> None:
        """Make a server's election timer expire now."""
        found = self.world.servers[server]
        if found.up:
            found.clock.jump(self.now_s, max(0.0, found.core.wake_at_s() - found.now_s))
            found.deliver(Tick())

    def write(self, server: str) -> None:
        """Send a new command to a server. Only a leader accepts it."""
        text = f"w{len(self._texts) + 1}"
        command = noop_command(text)
        self._texts[command] = text
        self.world.propose(command, to=server)

    def read(self, server: str) -> None:
        ended = partial(self._read_ended, server, self._harm.newest_write())
        self.world.client_asks(server, msgspec.msgpack.encode(Get(b"x")), True, ended)

    def _read_ended(self, server: str, needed_index: int, response: Response) -> None:
        if isinstance(response, Done):
            self._note(server, "read_answered", Text("served the read"))
            self._harm.check_read(self.world.servers[server], needed_index)
        else:
            self._note(server, "read_rejected", Text("rejected the read, because it is not the leader"))

    def add(self) -> None:
        """Add an empty server to the cluster."""
        leader = self.world.leader()
        if leader is not None and len(self.world.servers) < 7:
            membership = leader.core.status().membership
            new = self.world.add_server()
            self.world.change(membership.voters, [Member(new.node_id, incarnation=new.disk.incarnation)])

    # -- records -------------------------------------------------------------------------------------------------------

    def take_records(self) -> Records:
        """Return the records since the last call."""
        self._changed()
        records, self._records = self._records, Records()
        records.now_s, records.violation = self.now_s, self.violation
        return records

    def digest(self) -> str:
        """A hash of every event and message so far, which identifies the run."""
        return hashlib.sha256("\n".join(as_text(self.world.trace)).encode()).hexdigest()[:16]

    def _changed(self) -> None:
        for server in self.world.servers.values():
            self._server_changed(server)
        network = NetworkState(tuple(sorted(self._faults.links())), drops=self.world.network.conditions.loss > 0)
        if network != self._network:
            self._network = network
            self._records.networks.append((self.now_s, network))
        self._tell()

    def _run(self, experiment: Experiment) -> Iterator[float]:
        """Run the steps once the servers agree. Yields how many seconds to wait."""
        while not self.world.agreed() and self.now_s < AGREEMENT_S_MAX:
            yield POLL_S
        rng = random.Random(f"{self.world.seed}/experiment")
        began_s = self.now_s + WARM_UP_S
        faults: list[TargetedFault] = []

        def begin(fault: TargetedFault) -> None:
            faults.append(fault)
            if problem := self._faults.begin(fault):
                fault.effect = Effect("skipped", problem)
            self._step_changed("step_begins", fault, Text("begins: {action}, {duration}", **_words(fault.step)))

        def end(fault: TargetedFault) -> None:
            fault.effect += self._faults.end(fault)
            self._step_changed("step_ends", fault, Text("ends: {action}", **_words(fault.step)))

        yield from play(experiment.steps, self._faults, began_s, rng, begin, end)
        until_s = self.now_s + PROOF_S
        while True:
            yield COOL_DOWN_S
            results = check(experiment, Observed(evidence_of(self.world), faults, began_s, self.now_s), TIME_FACTOR)
            if verdict(results) == "passed" or self.now_s > until_s:
                break
        if not self.causes:
            recorded = [result.recorded() for result in results]
            self._records.verdicts.append(ExperimentOutcome(self.now_s, verdict(results), recorded))

    def _note(self, server: str, event: str, sentence: Text) -> None:
        """Record an event that the servers do not log."""
        self._records.events.append((self.now_s, server, event, sentence))

    def _step_changed(self, event: str, fault: TargetedFault, sentence: Text) -> None:
        self._note(", ".join(fault.nodes), event, sentence)
        self._changed()

    def _server_changed(self, server: Server) -> None:
        state = self._state(server)
        if self._shown.get(server.node_id) == state:
            return
        self._shown[server.node_id] = state
        self._records.states.append((self.now_s, server.node_id, state))
        self._take_events()
        if state.role == Role.LEADER.value and state.term > self._leader_term:
            self._leader_term = state.term
            self._changed()  # earlier leaders have become stale
        self._tell()

    def _note_cause(self, _server: Server) -> None:
        latest = self._checker.latest
        if latest is None or (self.causes and self.causes[-1][1].what == latest.what):
            return
        if not self.causes:
            self._note("", "rule_broken", Text(t"A Raft rule was violated: {latest.what}"))
            self._fail_experiment()
        self.causes.append((self.now_s, explain(latest, self.world)))
        self._records.causes.append(self.causes[-1])

    def _tell(self) -> None:
        moment = Moment(self.world, self._faults.links())
        story = tell(moment, self._leader_term)
        proposal = self._proposals.at(moment, has_acted=bool(self.plan.actions))
        if (story, proposal, moment.membership) == (self._story, self._proposal, self._membership):
            return
        if story != self._story:
            self._records.stories.append((self.now_s, story))
        if proposal != self._proposal:
            self._records.proposals.append((self.now_s, proposal))
        self._former_members.update(self._membership.node_ids())
        self._story, self._proposal, self._membership = story, proposal, moment.membership
        self._changed()  # these concern other servers too, which may be in the middle of a round

    def _note_commits(self, server: Server) -> None:
        """Record which of the visitor's commands a leader has committed in this round."""
        status, log = server.core.status(), server.core.log
        before = self._commit_indexes.get(server.node_id, 0)
        self._commit_indexes[server.node_id] = status.commit_index
        if status.role is not Role.LEADER:
            return
        for entry in log.entries(max(before + 1, log.first_index), status.commit_index):
            if text := self._texts.get(entry.data):
                self._note(server.node_id, "committed", Text(t"committed {text}: a majority has it"))
                self._harm.acknowledged(text, entry.index, server)

    def _take_events(self) -> None:
        for at_s, place, what, details in self.world.trace[self._traced :]:
            if what in EVENTS and not (self._acted and what in RESTARTS and (place,) == self._acted.servers):
                self._records.events.append((at_s, place, what, sentence(what, details)))
        self._traced = len(self.world.trace)

    def _state(self, server: Server) -> ServerState:
        status, log = server.core.status(), log_of(server)
        committed = status.commit_index - COMMITTED_SHOWN
        first = max(log.first_index, min(committed, log.last_index - ENTRIES_SHOWN) + 1)
        if server.up:
            entries = server.core.log.entries(first, log.last_index)
        else:
            status, entries = _on_disk(server), server.disk.log.entries[first - log.first_index :]
        may_time_out = server.up and status.role is not Role.LEADER and has_vote(status.membership, server)
        return ServerState(
            up=server.up,
            role=self._role(server, status.role),
            term=status.term,
            voted_for=status.voted_for,
            stale=is_stale(status, self._leader_term),
            paused=server.up and server.paused_until_s > self.now_s,
            slow=server.sync_s[1] > 0,
            timer=self._timer(server) if may_time_out else None,
            commit_index=status.commit_index,
            first_index=first,
            log=tuple(DisplayedEntry(entry.term, self.text(entry)) for entry in entries),
            followers=tuple((peer.node_id, peer.next_index, peer.match_index) for peer in status.followers),
        )

    def _role(self, server: Server, role: Role) -> str:
        if role is not Role.FOLLOWER or not self._membership.voters or has_vote(self._membership, server):
            return role.value
        has_left = server.node_id in self._former_members and not self._membership.member(server.node_id)
        return "removed" if has_left else "learner"

    def text(self, entry: LogEntry) -> str:
        """An entry's display text; "" for a leader's no-op."""
        if entry.kind is EntryKind.CONFIGURATION:
            return "±"
        return self._texts.get(entry.data) or describe(entry.data) if entry.kind is EntryKind.COMMAND else ""

    def _timer(self, server: Server) -> tuple[float, float]:
        """The start and the deadline of the election timer. The start is when the deadline last changed."""
        ends_s = round(server.clock.world_s(server.core.wake_at_s()), 4)
        timer = self._timers.get(server.node_id)
        if timer is None or timer[1] != ends_s:
            timer = self._timers[server.node_id] = (round(self.now_s, 4), ends_s)
        return timer

    def _sent(self, sender: str, to: str, message: PeerMessage, arrives_s: float | None) -> None:
        kind, entries = _kind(message)
        if kind:
            self._records.messages.append((self.now_s, arrives_s, sender, to, kind, entries))


def _on_disk(server: Server) -> CoreStatus:
    """The status of a server that is down, which has only what its disk has kept."""
    kept = server.disk.hard_state
    status = msgspec.structs.replace(server.core.status(), term=kept.current_term, voted_for=kept.voted_for)
    return msgspec.structs.replace(status, role=Role.FOLLOWER, commit_index=0, followers=())


def _words(step: Step) -> dict[str, str]:
    return {"action": step.action.replace("_", " "), "duration": step.duration}


def _kind(message: PeerMessage) -> tuple[str, int]:
    """How the page draws a message, and its number of entries."""
    match message:
        case AppendEntries(entries=entries):
            return ("append" if entries else "heartbeat"), len(entries)
        case AppendReply(ok=ok):
            return ("append_ok" if ok else "append_no"), 0
        case VoteRequest():
            return "vote_request", 0
        case VoteReply(granted=granted):
            return ("vote_yes" if granted else "vote_no"), 0
        case _:
            return "other", 0
