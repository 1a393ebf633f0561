"""The scenarios for a Raft of your own: the scripts for Figure 2, and the lessons' checks of safety."""

import contextlib
import math
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import Any

import msgspec

from raft_zmq.core.interface import RaftFactory
from raftlab import rules
from raftlab.checker.explaining.usual_causes import SENDS_ITS_OWN_ENTRIES
from raftlab.learning import Entry
from raftlab.learning.lessons import advice, attempts, explain, lab
from raftlab.learning.lessons.grade import LESSONS
from raftlab.learning.lessons.scenarios import election, membership, reads, recovery, replication, snapshots
from raftlab.learning.lessons.solo import SAVES, Solo, append
from raftlab.learning.runtime.bootstrap import factory
from raftlab.learning.runtime.failure import RuleBrokenError, StalledError, expect
from raftlab.learning.runtime.languages import built
from raftlab.learning.runtime.load import is_program
from raftlab.learning.runtime.processes import Host
from raftlab.learning.runtime.program import ProgramError
from raftlab.rules import Rule
from raftlab.safety import figure_2, progress
from raftlab.safety.scenario import (
    EXCUSES,
    NOT_SAFETY,
    NotReachedError,
    Scenario,
    StuckError,
    function_at,
    guarded,
    name_of,
    with_details,
)
from raftlab.simulator.checker import ViolationError
from raftlab.simulator.liveness import COMMIT_S_MAX
from raftlab.simulator.options import Options
from raftlab.simulator.violated import violated
from raftlab.texts import said

USUAL_TIMEOUT_S = 0.375  # the scenarios are written for election timeouts of 0.25 to 0.5 s
TIMEOUT_S_MAX = 60.0
TIMEOUT_SAMPLES = 4
IGNORED = NOT_SAFETY | lab.REWRITES
EVENTS_MAX = 6
COUNTS = (rules.WON_BY_A_MAJORITY, rules.COMMITTED_IS_DURABLE)

READS, SNAPSHOTS, MEMBERSHIP = 5, 6, 7  # the lessons about optional features
FEATURES = {READS: "reads that bypass the log", SNAPSHOTS: "snapshots", MEMBERSHIP: "membership changes"}
RANDOM_SEEDS = {4: (1, 2, 3), READS: (1,), SNAPSHOTS: (1,), MEMBERSHIP: (1,)}  # by lesson


def snapshot_keeps_later_entries(fixtures: lab.Lab) -> None:
    """Figure 13, step 6: the entries after a snapshot are kept. Unlike in lesson 6, a class may compact later."""
    server = fixtures.server(1, 1, 2, 2, term=2)
    server.receive("n2", append(2, (4, 2), commit=2))
    server.node_has_snapshot(Entry(2, 1, server.raft.log[0].command))
    problem = "n1 takes a snapshot up to entry 2, and deletes entry 4."
    expect(server.raft.log[-1].index == 4, problem, decided="log", unsafe=True)


def snapshot_replaces_a_conflict(fixtures: lab.Lab) -> None:
    """Figure 13, step 7: a log that conflicts with the leader's snapshot is discarded."""
    server = fixtures.server(1, 1, 1, 1, 1, 1, term=2)
    server.install(Entry(5, 3, server.raft.log[0].command))
    server.has_log("the log has a different term at index 5")


# The lessons' scenarios for one server, with the rule that a wrong reaction in each one breaks. The scripts for
# Figure 2 cover the cases of the lessons' other tables with far fewer processes.
SINGLE_SERVER: dict[int, dict[Callable[[lab.Lab], None], Rule]] = {
    1: {election.start_election: rules.ONE_VOTE_PER_TERM, election.count_votes: rules.WON_BY_A_MAJORITY},
    2: {
        replication.conflicting_entries: rules.LOG_MATCHING,
        replication.append_command: rules.LOG_MATCHING,
        replication.majority_commits: rules.COMMITTED_IS_DURABLE,
        replication.try_earlier_entries: rules.LOG_MATCHING,
        replication.late_replies: rules.COMMITTED_IS_DURABLE,
    },
    3: {recovery.use_stored_state: rules.STATE_SURVIVES_RESTARTS, recovery.save_as_leader: rules.COMMITTED_IS_DURABLE},
    READS: dict.fromkeys(
        (reads.confirm_leadership, reads.reply_before_the_read, reads.first_commit_of_the_term), rules.READ_IS_FRESH
    ),
    SNAPSHOTS: {
        snapshot_keeps_later_entries: rules.SNAPSHOT_KEEPS_WHAT_MATCHES,
        snapshot_replaces_a_conflict: rules.LOG_MATCHING,
        snapshots.request_before_the_log: rules.LOG_MATCHING,
    },
    MEMBERSHIP: {
        membership.latest_configuration: rules.LATEST_MEMBERSHIP_COUNTS,
        membership.one_change_at_a_time: rules.ONE_CHANGE_AT_A_TIME,
        membership.remove_leader: rules.LATEST_MEMBERSHIP_COUNTS,
    },
}
# The checks in those scenarios that test another rule, by their advice
CHECKS: dict[tuple[str, str] | None, Rule] = {
    SAVES: rules.PROMISE_IS_DURABLE,
    advice.DESCRIBES_LOG: rules.ELECTION_RESTRICTION,
    advice.PREVIOUS_ENTRY: SENDS_ITS_OWN_ENTRIES,
    advice.ONLY_REQUESTS: rules.RECOVERS_FROM_FAULTS,
    advice.ONE_SERVER: rules.MAJORITIES_OVERLAP,
}


class OwnRaft:
    """The Raft in a file, with one process per server. Raises SettingsError or ProgramError if it cannot start."""

    def __init__(self, file: Path, scratch: Path) -> None:
        self._file = file
        executable = built(file)
        self._host = Host(executable, is_class=not is_program(executable), scratch=scratch)
        scale = USUAL_TIMEOUT_S / _election_timeout_s(self._host.program)
        self._program: Any = type("Scaled", (self._host.program,), {"timer_scale": scale})

        has = {
            READS: hasattr(self._program, "on_read"),
            SNAPSHOTS: hasattr(self._program, "on_snapshot"),
            MEMBERSHIP: self._changes_members(),
        }
        self._absent = [lesson for lesson in FEATURES if not has[lesson]]
        self._host.failures = 0  # a scenario will run into the same problem, and report it

    def close(self) -> None:
        self._host.close()

    @property
    def absent_features(self) -> list[str]:
        return [FEATURES[lesson] for lesson in self._absent]

    def scenarios(self) -> Iterator[Scenario]:
        for scenario in self._unguarded():
            yield msgspec.structs.replace(scenario, run=partial(guarded, scenario.run))

    def _unguarded(self) -> Iterator[Scenario]:
        """Single servers come first, because they show a cause, and a cluster shows its consequence."""
        for script in figure_2.SCRIPTS:
            yield Scenario(name_of(script), partial(self._simulate, partial(_play, script), is_cluster=False))

        for lesson, checks in SINGLE_SERVER.items():
            for function, rule in checks.items() if lesson not in self._absent else ():
                scenario = explain.scenario_of(function)
                yield Scenario(scenario.name, partial(self._attempt, lesson, scenario, rule))

        for size in (3, 4):
            run = partial(progress.healthy_majority, options=Options(servers=size), ignored=IGNORED)
            yield Scenario(f"HealthyMajority{size}", partial(self._simulate, run, is_cluster=True))

        for lesson, seeds in RANDOM_SEEDS.items():
            for seed in seeds if lesson not in self._absent else ():
                scenario = next(LESSONS[lesson - 1].scenarios(only=f"Random{seed}"))
                scenario = msgspec.structs.replace(scenario, brief=True, ignored=NOT_SAFETY, agree_s=COMMIT_S_MAX)
                run = partial(self._attempt, lesson, scenario, rules.RECOVERS_FROM_FAULTS)
                yield Scenario(f"Lesson{lesson}{scenario.name}", run)

        for seed in progress.SEEDS:
            yield Scenario(f"BareMajority{seed}", partial(self.bare_majority, seed), is_search=True)

    def bare_majority(self, seed: int) -> None:
        options = progress.options_for(seed, has_snapshots=SNAPSHOTS not in self._absent)
        self._simulate(partial(progress.bare_majority, options=options, ignored=IGNORED, seed=seed), is_cluster=True)

    def _changes_members(self) -> bool:
        fixtures = lab.Lab(self._program, MEMBERSHIP, LESSONS[MEMBERSHIP - 1].probe())
        with contextlib.suppress(ProgramError, RuleBrokenError):
            return attempts.reconfigures(fixtures)
        return False

    def _simulate(self, run: Callable[[RaftFactory], None], *, is_cluster: bool) -> None:
        try:
            run(factory(self._program.with_record()))
        except ViolationError as error:
            raise with_details(error, function=self._blame(run, error.rule)) from None
        except (ProgramError, RuleBrokenError) as error:
            raise self._crashed(error, is_cluster=is_cluster) from None

    def _blame(self, run: Callable[[RaftFactory], None], rule: Rule) -> str:
        """Run again with tracing, which is slow, to find the function that made the decision."""
        if not rule.decided or not self._program.methods:
            return ""

        traced = self._program.with_record(watched=True)
        with contextlib.suppress(ViolationError, ProgramError):
            run(factory(traced))
        lines = traced.record.lines.get(rule.decided) or [0]
        if rule.decided in ("log", "sent") or rule in COUNTS:
            lines = lines[-2:]  # the handler that on_message called, not the helper that it passed a wrong value to
        return function_at(self._file, lines[0])

    def _attempt(self, lesson: int, scenario: lab.Scenario, rule: Rule) -> None:
        """Run a scenario of the lessons. A failure breaks `rule`, unless its check has a rule of its own."""
        match error := explain.error_of(self._program, lesson, scenario):
            case None:
                return
            case ProgramError():
                raise self._crashed(error, is_cluster=bool(scenario.seed))
            case _ if explain.is_inconclusive(error):
                raise NotReachedError(explain.attempt(self._program, lesson, scenario).not_applicable or str(error))
            case ViolationError():
                rule, causes = error.rule, error.violation.usual_causes
            case StalledError():
                causes = error.usual_causes
            case RuleBrokenError() if not isinstance(error, EXCUSES):
                rule, causes = CHECKS.get(error.rule, rule), error.rule[1:] if error.rule else ()
            case _:
                raise error

        found = with_details(violated(rule, str(said(error))), usual_causes=causes)
        if failure := explain.attempt(self._program, lesson, scenario).failure:
            events = tuple(str(event).strip() for event in failure.events[-EVENTS_MAX:])
            found = with_details(found, why=events, function=function_at(self._file, failure.line))
        raise found

    def _crashed(self, error: ProgramError | RuleBrokenError, *, is_cluster: bool) -> Exception:
        """Only a cluster proves that a crash can happen. A script may send what this design's peers never would."""
        problem = str(error)
        function = function_at(self._file, error.lines[0] if error.lines else 0)
        if self._host.failures:
            return StuckError(f"{problem} It stopped in {function}." if function else problem)
        if not is_cluster:
            return NotReachedError(problem)
        return with_details(violated(rules.SAFETY_TESTS, problem), function=function)


def _play(script: Callable[[figure_2.Stage], None], make_raft: RaftFactory) -> None:
    figure_2.Stage(make_raft, Options(), IGNORED).play(script)


def _election_timeout_s(program: Any) -> float:
    """The average time until a lone server first sends something; the usual timeout if it never does."""
    server = Solo(program.with_record(), save_always=True, starts_timer=False)
    times_s = []
    with contextlib.suppress(ProgramError, RuleBrokenError):  # the scenarios report these
        for _ in range(TIMEOUT_SAMPLES):
            server.sent = []
            began_s = server.now_s
            server.start()
            if server.wait(TIMEOUT_S_MAX, lambda: server.sent):
                times_s.append(server.now_s - began_s)
    return math.fsum(times_s) / len(times_s) if any(times_s) else USUAL_TIMEOUT_S
