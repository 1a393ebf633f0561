"""The cluster and the course of the web page, without a browser."""

import base64
import itertools
import re
from pathlib import Path
from random import Random

import msgspec
import pytest

from raftlab import browser
from raftlab.base.texts import Text, from_json
from raftlab.browser.bridge import Bridge
from raftlab.browser.choices import TITLES, choices
from raftlab.browser.grading import Grader
from raftlab.browser.playground import own_raft, proposals, story
from raftlab.browser.playground.experiment_file import experiment_file
from raftlab.browser.playground.moment import Sentence
from raftlab.browser.playground.plan import PlaygroundPlan, VisitorAction
from raftlab.browser.playground.recording import ExperimentOutcome, Playground, Records, ServerState
from raftlab.browser.playground.run import QuestionRun
from raftlab.browser.playground.situations import (
    COURSE,
    Figure8,
    Figure8Safe,
    FirstLeader,
    FourthServer,
    LeaderAlone,
    OldRead,
    ThreeDown,
    TwoDown,
    TwoLeaders,
    TwoLogs,
    Votes,
    WhoCanWin,
)
from raftlab.experiments.plan.catalog import find, read
from raftlab.learning import template
from tests.raftlab.learning.rafts.mistakes import SOLUTION
from tests.support.sampling import sample, sweep

FIRST_LINE = "        self.role = "  # of the constructor in the solution
TEMPLATE = Path(template.__file__)
PAGE = Path(browser.__file__).parent / "page"
CHAOS = PlaygroundPlan(
    seed=7,
    actions=(
        VisitorAction(0.8, "cut", ("n1",)),
        VisitorAction(1.0, "kill", ("n2",)),
        VisitorAction(1.3, "start", ("n2",)),
        VisitorAction(1.5, "lose_messages"),
        VisitorAction(2.0, "pause", ("n3",)),
        VisitorAction(2.4, "resume", ("n3",)),
        VisitorAction(2.5, "lose_disk", ("n4",)),
        VisitorAction(2.6, "heal"),
    ),
)


@pytest.mark.parametrize("step_s", [0.001, 0.016, 3.0])
def test_steps_of_any_length_give_one_run(step_s):
    whole = Playground(CHAOS)
    whole.advance(3.0)
    divided = Playground(CHAOS)
    while divided.now_s < 3.0:
        divided.advance(min(3.0, divided.now_s + step_s))
    assert divided.digest() == whole.digest()


def as_logged_before_0_8(trace):
    for at_s, place, what, details in trace:
        if what == "log_truncated":
            fields = {name: value for name, value in details[0].items() if name not in ("terms", "leader_term")}
            yield at_s, place, what, (fields,)
        elif what != "vote_refused":
            yield at_s, place, what, details


@pytest.mark.slow
def test_shared_links_of_earlier_versions_give_the_same_run():
    """The digests are those of commit 23e9ff46."""
    runs = re.findall(r"#run=(\S+)", (Path(__file__).parents[2] / "released/page-links.txt").read_text())
    found = []
    for run in runs:
        plan = msgspec.json.decode(base64.urlsafe_b64decode(run + "=" * (-len(run) % 4)))
        until_s = plan.pop("until_s")
        playground = Playground(msgspec.convert(plan, PlaygroundPlan))
        playground.advance(until_s)
        playground.world.trace[:] = as_logged_before_0_8(playground.world.trace)
        found.append(playground.digest())
    assert found == ["fe6f68ff79b0fca2", "bcf66b94a80c0135", "34ab37dba497b154"]


@pytest.mark.parametrize(("at_s", "count"), [(601.0, 1), (0.0, 501)], ids=["late", "many"])
def test_plan_of_any_run_can_be_opened_again(at_s, count):
    plan = PlaygroundPlan(actions=(VisitorAction(at_s, "heal"),) * count)
    assert msgspec.json.decode(msgspec.json.encode(plan), type=PlaygroundPlan) == plan


def test_an_earlier_action_replaces_what_followed():
    bridge = Bridge()
    bridge.act(0.5, "cut", "n5")
    bridge.advance(2.0)
    update = msgspec.json.decode(bridge.act(1.0, "heal"))
    assert update["restarted"]
    assert update["records"]["now_s"] == 1.0
    assert update["plan"]["actions"] == [[0.5, "cut", ["n5"]], [1.0, "heal", []]]


BUGS = choices().bugs
HARMS = {
    "votes_twice": "Split brain",
    "heartbeat_leaves_the_leader_in_office": "Split brain",
    "commits_an_earlier_term_by_counting": "Lost write",
    "replies_before_the_sync": "Lost write",
    "commits_beyond_what_was_verified": "Replicas diverged",
    "reads_before_the_first_commit_of_the_term": "Stale read",
}


@pytest.mark.parametrize("bug", BUGS, ids=lambda bug: bug.name)
def test_injected_bug_runs_until_its_harm_is_visible(bug):
    playground = Playground(bug.plan)
    playground.advance(5.0)
    records = playground.take_records()
    playground.advance(30.0)
    assert records.violation.what.startswith(HARMS[bug.name])
    broken_s, cause = records.causes[0]
    assert cause.section
    assert broken_s <= records.now_s == playground.now_s < 5.0


@pytest.mark.parametrize("writes", [1, 3])
def test_lost_write_is_shown_with_the_violation_that_let_it_commit(writes):
    """The bug violates its rule at every entry, before and after the one that is lost first."""
    plan = next(bug.plan for bug in BUGS if bug.name == "replies_before_the_sync")
    actions = [each for action in plan.actions for each in [action] * (writes if action.name == "write" else 1)]
    playground = Playground(msgspec.structs.replace(plan, actions=tuple(actions)))
    playground.advance(5.0)
    records = playground.take_records()
    assert "w1 was committed as entry 2" in records.violation.what
    assert "acknowledged entry 2," in records.causes[-1][1].what


@pytest.mark.parametrize("bug", BUGS, ids=lambda bug: bug.name)
def test_same_actions_are_harmless_without_the_bug(bug):
    """This other bug changes only pre-votes, which the page does not use. It turns the checks for harm on."""
    playground = Playground(msgspec.structs.replace(bug.plan, bug="pre_vote_changes_the_term"))
    playground.advance(5.0)
    assert (playground.causes, playground.violation) == ([], None)


PLANS = [PlaygroundPlan(), *(bug.plan for bug in BUGS)]
UNTIL_S = 2.0


def digest_in(bridge: Bridge, plan: PlaygroundPlan) -> str:
    bridge.start(msgspec.json.encode(plan).decode(), UNTIL_S)
    return bridge.digest()


@pytest.mark.slow
def test_plan_gives_the_same_run_after_any_other():
    alone = {plan: digest_in(Bridge(), plan) for plan in PLANS}
    bridge = Bridge()
    for pair in itertools.combinations_with_replacement(PLANS, 2):  # in a row, these have both orders
        assert [digest_in(bridge, plan) for plan in pair] == [alone[plan] for plan in pair]


def test_runs_that_are_open_at_once_do_not_affect_each_other():
    alone = [digest_in(Bridge(), plan) for plan in PLANS]
    runs = [Playground(msgspec.structs.replace(plan, actions=())) for plan in PLANS]
    actions = [(action, run) for plan, run in zip(PLANS, runs, strict=True) for action in plan.actions]
    for action, run in sorted(actions, key=lambda pair: pair[0].at_s):
        run.advance(action.at_s)
        run.act(action.name, *action.servers)
    for run in runs:
        run.advance(UNTIL_S)
    assert [run.digest() for run in runs] == alone


def test_leader_shows_its_next_and_match_indexes():
    run = QuestionRun(Playground(PlaygroundPlan(servers=3)))
    leader = run.elect()
    connected, isolated = run.others(leader)
    run.cluster.act("cut", isolated)
    run.write(leader)
    run.wait(0.1)
    states = {server: state for _, server, state in run.cluster.take_records().states}
    assert {name: match for name, _, match in states[leader].followers} == {connected: 2, isolated: 1}
    assert (connected, 3, 2) in states[leader].followers
    assert (states[connected].followers, states[connected].voted_for) == ((), leader)


def test_isolated_leader_is_current_although_the_stale_one_reaches_a_majority():
    run = QuestionRun(Playground(PlaygroundPlan()))
    old = run.elect()
    run.cluster.act("cut", old)
    new = run.leader(other_than=old)
    run.cluster.act("heal", old)
    run.cluster.act("cut", new)
    records = run.cluster.take_records()
    states = {server: state for _, server, state in records.states}
    _, (told,) = records.stories[-1]
    assert (told.name, told.parts["leader"]) == ("leader_alone", new)
    assert (states[old].stale, states[new].stale) == (True, False)


def drawn_role(state: ServerState) -> str:
    return "stopped" if state.paused or not state.up else "stale" if state.stale else state.role


def roles_in(told: Sentence) -> dict[str, str]:
    """The role that a sentence gives to each server that it names."""
    is_about_stale = told.name in ("stale_leader", "old_leader", "old_leader_loses")
    roles = {"leader": "stale" if is_about_stale else "leader", "new": "leader", "candidate": "candidate"}
    return {told.parts[part]: role for part, role in roles.items() if part in told.parts}


@pytest.mark.parametrize("seed", sweep(range(40), 0, 1, 2))
def test_sentence_and_picture_agree_at_every_moment(seed):
    random, playground = Random(seed), Playground(PlaygroundPlan(seed=seed))
    for _ in range(40):
        playground.advance(playground.now_s + random.choice((0.01, 0.2, 0.6)))
        leader, anyone = playground.world.leader(), random.choice(list(playground.world.servers))
        name = random.choice(("cut", "kill", "pause", "slow_disk", "heal", "heal", "start", "start", "resume"))
        playground.act(name, leader.node_id if leader and name in ("cut", "kill", "pause") else anyone)
    records = playground.take_records()
    for now_s in {at_s for at_s, *_ in (*records.states, *records.stories)}:
        drawn = {server: drawn_role(state) for at_s, server, state in records.states if at_s <= now_s}
        told = [told for at_s, (told, *_) in records.stories if at_s <= now_s][-1]
        assert roles_in(told).items() <= drawn.items(), now_s
        assert "leader" in told.parts or not {"leader", "stale"} & set(drawn.values()), now_s


def until_verdict(plan: PlaygroundPlan) -> list[Records]:
    playground = Playground(plan)
    taken = [playground.take_records()]
    while not taken[-1].verdicts:
        assert playground.now_s < 60, "the experiment never ends"
        playground.advance(playground.now_s + 1.0)
        taken.append(playground.take_records())
    return taken


@pytest.mark.slow
@pytest.mark.parametrize("name", TITLES)
def test_experiment_ends_with_the_verdict_of_the_command(name):
    """test_experiments.py shows that the command passes each of them."""
    experiment = read(find(name))
    taken = until_verdict(PlaygroundPlan(experiment=experiment))
    (shown,) = taken[-1].verdicts
    begun = [event for records in taken for event in records.events if event[2] == "step_begins"]
    assert len(begun) == len(experiment.steps)
    assert shown.status == "passed"
    english = (PAGE / "english.js").read_text(encoding="utf-8")
    assert all(f"expect_{result.kind}:" in english for result in shown.results)


def test_violation_fails_an_experiment_for_good():
    playground = Playground(PlaygroundPlan(bug="replies_before_the_sync", experiment=read(find("leader-isolated"))))
    playground.advance(20.0)
    records = playground.take_records()
    assert records.verdicts == [ExperimentOutcome(records.causes[0][0], "failed")]


def test_violation_after_the_end_replaces_the_verdict():
    playground = Playground(PlaygroundPlan(seed=5, bug="votes_twice", experiment=read(find("first-leader"))))
    playground.advance(8.0)
    for name in playground.world.servers:
        playground.act("kill", name)
        playground.act("start", name)
    for name in ("n1", "n2"):
        playground.act("time_out", name)
    playground.advance(10.0)
    assert [each.status for each in playground.take_records().verdicts] == ["passed", "failed"]


def test_visitor_repairs_what_an_experiment_cuts():
    playground = Playground(PlaygroundPlan(experiment=read(find("leader-isolated"))))
    playground.advance(2.0)
    playground.act("heal")
    playground.advance(3.0)
    assert [bool(network.cut) for _, network in playground.take_records().networks] == [True, False]


def test_experiment_breaks_its_target():
    playground = Playground(PlaygroundPlan(experiment=read(find("leader-isolated"))))
    playground.advance(7.0)
    records = playground.take_records()
    steps = [(server, name) for _, server, name, _ in records.events if name.startswith("step_")]
    assert [name for _, name in steps] == ["step_begins", "step_ends"]
    cut, healed = (network.cut for _, network in records.networks)
    assert {name for link in cut for name in link} == set(playground.world.servers)
    assert all(steps[0][0] in link for link in cut)
    assert healed == ()
    assert {entry.text for _, _, state in records.states for entry in state.log} > {""}, "clients write"


@pytest.mark.parametrize("number", sample(range(len(COURSE)), first=3), ids=lambda number: COURSE[number].__name__)
def test_tasks_know_the_right_answer(number):
    bridge = Bridge()
    question = msgspec.json.decode(bridge.task(number))["task"]
    answer = msgspec.json.decode(bridge.answer("[]"))["answer"]
    assert not answer["right"]
    assert set(answer["answer"]) <= set(question["choices"])
    assert len(answer["answer"]) < len(question["choices"])
    bridge.task(number)
    assert msgspec.json.decode(bridge.answer(msgspec.json.encode(answer["answer"]).decode()))["answer"]["right"]


@pytest.mark.slow
def test_answers_are_those_of_the_paper():
    assert {task: task.for_course().answer() for task in COURSE if task is not FirstLeader} == {
        Votes: ["3"],
        TwoDown: ["yes"],
        LeaderAlone: ["no"],
        TwoLeaders: ["2"],
        TwoLogs: ["w2"],
        WhoCanWin: ["n3", "n4"],
        ThreeDown: ["0"],
        OldRead: ["nothing"],
        Figure8: ["it is replaced"],
        Figure8Safe: ["no"],
        FourthServer: ["3"],
    }


def test_figure_8_is_as_its_text_says():
    task = Figure8.for_course()
    assert [name for name in task.run.running() if task.run.server(name).core.log.last_index == 3] == ["n1", "n2"]
    copy = task.run.copy()
    task.answer_from(copy)
    assert set(copy.events("became_leader")[-1][1]["votes"]) == {"n3", "n4", "n5"}


def shown(number: int) -> tuple[float, list[tuple[float, str, str]]]:
    """When the page asks, and the events that it shows after the answer: time, server, and name or what was done."""
    bridge = Bridge()
    asked_s = msgspec.json.decode(bridge.task(number))["records"]["now_s"]
    bridge.answer("[]")
    events = msgspec.json.decode(bridge.advance(asked_s + 5.0))["records"]["events"]
    return asked_s, [(at_s, server, did["text"] if name == "did" else name) for at_s, server, name, did in events]


def test_three_down_has_no_leader_within_its_two_seconds():
    """The page shows what follows, which must not contradict the answer."""
    asked_s, events = shown(COURSE.index(ThreeDown))
    elected = [at_s for at_s, _, name in events if name == "became_leader"]
    assert elected
    assert min(elected) >= asked_s + 2.0


def test_old_leader_gets_a_read_and_does_not_answer_it():
    asked_s, events = shown(COURSE.index(OldRead))
    (read_s, old), (rejected_s, same) = ((at_s, server) for at_s, server, name in events if "read" in name)
    assert old == same
    assert rejected_s > read_s + 2.0 > asked_s + 2.0
    assert "read_answered" not in {name for _, _, name in events}


def test_change_of_members_is_distinguished_from_a_new_leader():
    task = FourthServer.for_course()
    log = task.run.server("n2").core.log
    texts = [task.run.cluster.text(entry) for entry in log.entries(1, log.last_index)]
    assert texts[0] == ""
    assert set(texts[1:]) == {"±"}


@pytest.mark.parametrize(("lost", "expected"), [(2, "steady"), (3, "majority_lost"), (5, "all_disks_lost")])
def test_story_of_lost_disks(lost, expected):
    playground = Playground(PlaygroundPlan())
    playground.advance(1.0)
    for name in list(playground.world.servers)[:lost]:
        playground.act("lose_disk", name)
    playground.advance(5.0)
    assert playground.take_records().stories[-1][1][0].name == expected


def test_story_counts_only_the_replicas_of_voters():
    """A leader that removes itself has the entry, but is no longer one of the servers that decide."""
    playground = Playground(PlaygroundPlan(experiment=read(find("leader-removed"))))
    playground.advance(2.0)
    counted = [told.parts for _, (told, *_) in playground.take_records().stories if "holders" in told.parts]
    assert max(parts["holders"] for parts in counted if parts["count"] == 4) == 4


def test_clicks_become_an_experiment(tmp_path):
    bridge = Bridge()
    bridge.start(msgspec.json.encode(CHAOS).decode(), 3.0)
    file = tmp_path / "mine.yaml"
    file.write_text(bridge.experiment())
    steps = read(file).steps
    assert [(step.action, step.target, step.duration) for step in steps] == [
        ("partition", "n1", "1.8s"),
        ("kill", "n2", "0.3s"),
        ("drop", "all", "1.5s"),
        ("pause", "n3", "0.4s"),
        ("lose_disk", "leader", "1.0s"),  # which n4 was; it comes back, as in the page
    ]


def test_server_with_several_steps_keeps_its_name():
    """Otherwise, the second step could hit another leader."""
    actions = (VisitorAction(1.0, "cut", ("n1",)), VisitorAction(2.0, "lose_disk", ("n1",)))
    assert "target: leader" not in experiment_file(PlaygroundPlan(actions=actions), 3.0, ["n1", "n2"])
    assert "target: leader" in experiment_file(PlaygroundPlan(actions=actions[:1]), 3.0, ["n1"])


def test_injected_bug_needs_the_built_in_raft(tmp_path, monkeypatch):
    monkeypatch.setattr(own_raft, "FILE", tmp_path / "my_raft.py")
    bridge = Bridge()
    assert msgspec.json.decode(bridge.use_raft(SOLUTION.read_text()))["own_raft"]
    assert msgspec.json.decode(bridge.start("{}", 1.0))["own_raft"]
    found = msgspec.json.decode(bridge.start('{"bug": "votes_twice"}', 0.0))
    assert not found["own_raft"]


def test_own_raft_runs_among_built_in_servers(tmp_path, monkeypatch):
    monkeypatch.setattr(own_raft, "FILE", tmp_path / "my_raft.py")
    does_nothing = TEMPLATE.read_text(encoding="utf-8")
    bridge = Bridge()
    for everywhere, leaders in ((False, 1), (True, 0)):
        bridge.use_raft(does_nothing, everywhere)
        states = msgspec.json.decode(bridge.advance(2.0))["records"]["states"]
        last = {server: state["role"] for _, server, state in states}
        assert list(last.values()).count("leader") == leaders


def test_own_raft_of_the_first_lessons_runs_without_save(tmp_path, monkeypatch):
    monkeypatch.setattr(own_raft, "FILE", tmp_path / "my_raft.py")
    bridge = Bridge()
    bridge.use_raft(SOLUTION.read_text().replace("self.node.save()", "pass"), everywhere=True)
    records = msgspec.json.decode(bridge.advance(2.0))["records"]
    assert records["violation"] is None
    assert "became_leader" in {name for _, _, name, _ in records["events"]}


def test_exception_of_own_raft_ends_the_run(tmp_path, monkeypatch):
    monkeypatch.setattr(own_raft, "FILE", tmp_path / "my_raft.py")
    problem = "my_raft.py, line {}: Your class raised NameError: name 'unknown' is not defined"
    solution, bridge = SOLUTION.read_text(), Bridge()
    in_constructor = solution.replace(FIRST_LINE, f"        unknown()\n{FIRST_LINE}", 1)
    found = msgspec.json.decode(bridge.use_raft(in_constructor))
    assert found["line"] == line_of("unknown()", in_constructor)
    assert from_json(Text, found["problem"]) == problem.format(found["line"])
    later = solution.replace("self.votes = {self.me}", "unknown()")
    bridge.use_raft(later, everywhere=True)
    found = msgspec.json.decode(bridge.advance(2.0))
    assert found["line"] == line_of("unknown()", later)
    assert from_json(Text, found["records"]["violation"]["what"]) == problem.format(found["line"])


@pytest.mark.parametrize(("source", "line"), [("\nx = = 1", 2), ("\n\nraise ValueError('line 1')", 3), ("x = 1", 0)])
def test_problem_of_a_file_has_its_line(source, line, tmp_path, monkeypatch):
    monkeypatch.setattr(own_raft, "FILE", tmp_path / "my_raft.py")
    for response in (Bridge().use_raft(source), Grader().grade(source, print)):
        assert msgspec.json.decode(response)["line"] == line


def line_of(text: str, source: str) -> int:
    return source[: source.index(text)].count("\n") + 1


def test_stories_have_a_text():
    names = set(re.findall(r"^  (\w+):", (PAGE / "english.js").read_text(encoding="utf-8"), re.MULTILINE))
    source = "".join(Path(module.__file__).read_text(encoding="utf-8") for module in (story, proposals))
    used = set(re.findall(r'(?:Sentence\(|moment, |return )"(\w+)"', source))
    assert {"steady", "leader_alone", "try_wait"} < used <= names
