"""Each cell and role that a story draws is right or unknown, and what it says about the nodes is true."""

import random
from contextlib import nullcontext

import pytest
from msgspec.structs import replace

from raft_zmq.events import LogTruncated
from raft_zmq.node.process_faults import RESPONSE_S
from raftlab.experiments import run_folder
from raftlab.experiments.our_nodes import simulator
from raftlab.experiments.plan import catalog
from raftlab.experiments.run import run as run_experiment
from raftlab.simulation.core.checker import InvariantChecker
from raftlab.simulation.core.run import run_plan
from raftlab.simulation.core.run_folder import write_run
from raftlab.simulation.core.server import Server
from raftlab.simulation.core.trace import BEGIN_S
from raftlab.verdict.check import check_run
from raftlab.verdict.explaining import outcomes
from raftlab.verdict.explaining.answers.scene import CheckedRun, Scene
from raftlab.verdict.explaining.situations import situations_of
from raftlab.verdict.inferences.gaps import ROTATED
from raftlab.verdict.reading.gather import gather
from raftlab.verdict.report import reported_logs, timeline
from raftlab.verdict.report.experiment import read as read_experiment
from raftlab.verdict.report.situations import STORIES_MAX, stories_of
from raftlab.verdict.times import to_unix_s
from raftlab.verdict.verdict import Gap
from raftlab.verdict.words import utc
from tests.raftlab.experiments.fault_scenario.simulated_lab import SimulatedLab
from tests.raftlab.experiments.shown_bugs import ROWS
from tests.raftlab.simulation.core.patched_bugs import patched
from tests.raftlab.verdict.report.truth import Audit, Truth
from tests.support.sampling import nightly, sweep

EXPERIMENTS = [
    "figure-8", "grow-to-five", "leader-isolated", "leader-lost-disk", "leader-removed", "leadership-transfer",
    "failing-disk", "minority-partition", "power-failure", "rolling-restart", "snapshot-catch-up",
    "split-votes", "stale-leader-read",
]  # fmt: skip
RUNS = [*(("", name) for name in EXPERIMENTS), *(row[:2] for row in ROWS)]  # the injected bug and the experiment
TELLING_RUNS = [("", "snapshot-catch-up"), ("votes-twice", "split-votes")]
RANDOM_PERIODS = 4
ALL_QUESTIONS = {question for questions in (outcomes.GENERAL, *outcomes.QUESTIONS.values()) for question in questions}


def watch(monkeypatch):
    """The truth about the next world of the core simulator."""
    worlds = []
    start = Server.start

    def start_in_world(server):
        worlds.append(server.world)
        start(server)

    monkeypatch.setattr(Server, "start", start_in_world)
    return Truth(monkeypatch, lambda: worlds[-1].now_s)


def simulate(folder, name, seed, bug=""):
    experiment = catalog.read(catalog.find(name))
    with pytest.MonkeyPatch.context() as monkeypatch, simulator.Simulator(bug=bug) as platform:
        monkeypatch.setattr(simulator, "smallest", lambda *_: None)  # it would simulate other runs
        with pytest.MonkeyPatch.context() as watching:
            truth = watch(watching)
            results = run_experiment(experiment, platform, seed, folder, lambda _: None)
        run_folder.write_experiment(folder, experiment, (platform.began_s or 0) + platform.utc_offset_s, [])
        platform.save(results)
    return truth


def with_gap(run, verdict, rng):
    """One node loses a part of its log. The checks keep their results, which allows the most inferences."""
    log = rng.choice([log for log in run.logs if log.events[0].ts < log.events[-1].ts])
    begin, end = sorted(rng.sample(sorted({line.ts for line in log.events}), 2))
    begin, end = rng.choice([(begin, end), (begin, end), ("", end), (begin, "")])
    log.events[:] = [line for line in log.events if not begin < line.ts < (end or "later")]

    gap = Gap(begin, end, ROTATED)
    nodes = [
        replace(each, gaps=(*each.gaps, gap)) if each.node == log.node else each for each in verdict.coverage.nodes
    ]
    return replace(verdict, coverage=replace(verdict.coverage, nodes=tuple(nodes)))


def ask_everything(audit, run, verdict, end):
    """A story shows two answers at most, but any question may be asked about any situation."""
    record = CheckedRun(run, verdict)
    for chapter in situations_of(run)[:STORIES_MAX]:
        period = chapter.begin, max(chapter.begin, min(chapter.end, end))
        scene = Scene(record, chapter._replace(end=period[1]))
        for told in (told for question in ALL_QUESTIONS for told in question(scene)):
            audit.read_sentences(told.text, *(to_unix_s(ts) - BEGIN_S for ts in period))
        for table in reported_logs.before_and_after(run, verdict, *period) if scene.of(LogTruncated) else ():
            audit.read_table(table)


def audit_of(folder, truth, gaps=0, retell=lambda story: story, **limits):
    """Read the stories of the complete logs, and again for each gap. Few stories have tables, so draw some more."""
    audit, rng = Audit(truth, **limits), random.Random(1)
    complete = check_run(gather(folder))
    begin_s = timeline.begin_s(complete)
    for number in range(1 + gaps):
        run = gather(folder)
        verdict = with_gap(run, complete, rng) if number else complete
        axis = timeline.build_timeline(folder, run, verdict)
        for story in stories_of(run, verdict, axis, read_experiment(folder)):
            audit.read(retell(story), axis, begin_s)
        ask_everything(audit, run, verdict, utc(begin_s + axis.end))

        for _ in range(RANDOM_PERIODS):
            period = sorted(utc(begin_s + rng.uniform(0, axis.end)) for _ in range(2))
            for table in reported_logs.before_and_after(run, verdict, *period):
                audit.read_table(table)
    return audit


def kinds_of_errors(audit):
    return {error.partition(":")[0] for error in audit.errors}


@pytest.fixture(scope="module")
def isolated(tmp_path_factory):
    folder = tmp_path_factory.mktemp("isolated")
    return folder, simulate(folder, "leader-isolated", 1)


def test_deleted_entries_are_drawn_with_their_terms(isolated):
    audit = audit_of(*isolated)
    assert audit.errors == []
    assert audit.compared["deleted cell"]
    assert not audit.compared["unknown deleted cell"]
    assert not audit.compared["unknown role"]


def test_nothing_is_inferred_across_a_gap(isolated):
    audit = audit_of(*isolated, gaps=2)
    assert audit.errors == []
    assert audit.compared["unknown role"]


@pytest.mark.nightly
def test_audit_notices_a_report_that_ignores_gaps(isolated, monkeypatch):
    for module in (reported_logs, timeline):
        monkeypatch.setattr(module, "gaps_of", lambda *_: [])
    assert "role" in kinds_of_errors(audit_of(*isolated, gaps=4))


def test_audit_notices_a_report_that_guesses_terms(isolated, monkeypatch):
    monkeypatch.setattr(reported_logs._Reported, "_inferred_term", lambda *_: 1)
    assert "cell" in kinds_of_errors(audit_of(*isolated))


@pytest.mark.slow
@pytest.mark.parametrize("seed", sweep([1, 2, 3], 1))
def test_unsafe_deletion_is_not_called_safe(tmp_path, monkeypatch, seed):
    """As with real nodes, only the logs can reveal the bug."""
    for check in ("stepped", "round", "written", "synced", "sent", "applies", "state_changed"):
        monkeypatch.setattr(InvariantChecker, check, lambda *_: None)
    truth = simulate(tmp_path, "duplicated-messages", seed, "truncates-without-a-conflict")
    assert audit_of(tmp_path, truth, gaps=2).errors == []

    reassuring = audit_of(tmp_path, truth, retell=lambda story: story._replace(outcome="That was safe."))
    assert kinds_of_errors(reassuring) == {"unsafe deletion"}


@pytest.mark.slow
@pytest.mark.parametrize(("bug", "name"), [run if run in TELLING_RUNS else nightly(*run) for run in RUNS])
def test_experiment(tmp_path, bug, name):
    audit = audit_of(tmp_path, simulate(tmp_path, name, 1, bug), gaps=2)
    assert audit.errors == []
    assert audit.compared["role"]


@pytest.mark.slow
@pytest.mark.parametrize("bug", sweep(list(simulator.BUG_NAMES)[:8], "votes-twice"))
def test_random_faults_outside_an_experiment(tmp_path, bug):
    with pytest.MonkeyPatch.context() as watching:
        truth = watch(watching)
        result, world = run_plan(simulator.BUG_NAMES[bug].plan(1), simulator.BUG_NAMES[bug].inject)
    write_run(tmp_path, world, result.violation)
    audit = audit_of(tmp_path, truth)
    assert audit.errors == []
    assert audit.compared["role"]


@pytest.mark.slow
@pytest.mark.parametrize(("nodes", "bug"), [(3, ""), nightly(5, ""), nightly(3, "votes-twice")])
def test_lab(tmp_path, monkeypatch, nodes, bug):
    """Whole nodes log far fewer of their entries than the core simulator does."""
    lab = SimulatedLab(tmp_path, nodes, log_level="debug")
    truth = Truth(monkeypatch, lambda: lab.cluster.now_s)
    with patched(bug) if bug else nullcontext():
        lab.verdict()

    audit = audit_of(lab.evidence_folder, truth, gaps=6, kill_s=2 * RESPONSE_S)
    assert audit.errors == []
    assert audit.compared["deleted cell"]
