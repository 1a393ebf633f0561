"""Every experiment passes in the simulator, and the explanation names the rule that a planted bug breaks."""

import html
import json
import re
from pathlib import Path

import pytest
from click.testing import CliRunner
from msgspec.structs import replace

from raft_zmq.errors import SettingsError
from raftlab.base.actions import ACTIONS
from raftlab.base.history import Operation
from raftlab.browser.playground.plan import PlaygroundPlan
from raftlab.browser.playground.recording import Playground
from raftlab.cli.experiment import experiment
from raftlab.cli.platforms import PLACES, PLATFORMS, options_of
from raftlab.experiments.judging.expectations import CHECKS, Evidence, Observed
from raftlab.experiments.judging.judge import check, verdict
from raftlab.experiments.judging.situations import SITUATIONS
from raftlab.experiments.minimize import smallest
from raftlab.experiments.our_nodes.simulator import Simulator
from raftlab.experiments.plan import catalog
from raftlab.experiments.plan.experiment_format import Expectations, Step, schedule
from raftlab.experiments.plan.targets import TargetedFault
from raftlab.experiments.run import run
from raftlab.verdict.facts import Histories
from raftlab.verdict.verdict import Violation
from tests import ROOT
from tests.support.sampling import sweep

VALID = """name: mine
lesson: One sentence.
steps:
  - {action: kill, target: leader}
expect: {linearizable: true}
"""
BEYOND_FIGURE_2 = ("follower-isolated", "member-added-during-partition", "leader-cannot-hear")
IN_MAKE_TEST = {"full-disk", "leader-killed", "power-failure"}


def simulate(name):
    one = catalog.read(catalog.find(name))
    return run(one, Simulator(), 1, Path(), lambda line: None)


@pytest.mark.parametrize("name", sweep(catalog.names(), *IN_MAKE_TEST))
def test_experiment_passes(name):
    results = simulate(name)
    assert verdict(results) == "passed", results


def test_experiments_are_named_like_their_files():
    assert len(catalog.names()) >= 25
    assert [catalog.read(catalog.find(name)).name for name in catalog.names()] == catalog.names()


@pytest.mark.slow
def test_same_seed_gives_same_results():
    assert simulate("leader-isolated") == simulate("leader-isolated")


@pytest.mark.slow
def test_unhealthy_cluster_is_inconclusive(tmp_path):
    """Two of three nodes lose their disks, so nobody may lead any more."""
    path = tmp_path / "mine.yaml"
    path.write_text(VALID.replace("kill, target: leader", "lose_disk, target: majority"))
    one = catalog.read(path)
    results = run(one, Simulator(), 1, Path(), lambda line: None)
    assert verdict(results) == "inconclusive", results


@pytest.mark.parametrize(
    ("old", "new", "error"),
    [
        ("kill", "explode", r":4: action: expected one of kill, pause, .*, found explode\."),
        ("target: leader", "target: boss", r":4: target: expected one of leader, follower, .*, found boss\."),
        ("target: leader", "duration: 5", r":4: duration: expected a duration such as 500ms or 5s, found 5\."),
        ("target: leader", "share: 0.5", r":4: share: kill does not take this option\. Remove it\."),
        ("target: leader", "target: ring", r":4: target: ring is a partition topology, not a valid target for kill\."),
        ("target: leader", "target: n7", r":3: steps: target n7 is not one of the 3 nodes\."),
        ("target: leader", "tarjet: leader", r":4: unknown field tarjet\. Allowed: action, target, .*\."),
        ("linearizable: true", "fast: true", r":5: unknown field fast\. Allowed: new_leader_within, .*\."),
        ("target: leader", "until: dawn", r":4: until: expected one of failover, .*, found dawn\."),
        ("expect:", "reach: [moon]\nexpect:", r":5: reach: expected a list of failover, .*, found moon\."),
        ("lesson: One sentence.\n", "", r":1: Object missing required field `lesson`\."),
        ("{linearizable: true}", "{linearizable", r":\d+: not valid YAML: .*\."),
    ],
)
def test_mistake_names_line_and_allowed_values(tmp_path, old, new, error):
    path = tmp_path / "mine.yaml"
    path.write_text(VALID.replace(old, new))
    with pytest.raises(SettingsError, match=f"^{re.escape(str(path))}{error}$"):
        catalog.read(path)


@pytest.mark.parametrize(
    "name", sweep(["leader-killed", "figure-8", "grow-to-five", *BEYOND_FIGURE_2], "leader-killed", "follower-isolated")
)
@pytest.mark.slow
def test_figure_2_alone_passes_with_known_exceptions(name):
    one = catalog.read(catalog.find(name))
    results = run(one, Simulator(raft=ROOT / "examples" / "my_raft.py"), 1, Path(), lambda line: None)
    listed = f"`{name}`" in (ROOT / "docs" / "learn" / "write-your-own.md").read_text()
    assert verdict(results) == ("failed" if listed else "passed")


@pytest.mark.parametrize(
    ("arguments", "problem"),
    [
        (["clock-jump", "--on", "local"], "6: local does not support clock_skew. Platforms that do: simulator."),
        (
            ["lost-disk", "--raft", str(ROOT / "examples" / "my_raft.py")],
            "6: lose_disk requires the built-in Raft. Remove --raft.",
        ),
    ],
)
def test_impossible_action_is_rejected_before_the_start(arguments, problem):
    done = CliRunner().invoke(experiment, ["run", *arguments])
    assert isinstance(done.exception, SettingsError)
    assert str(done.exception).endswith(f".yaml:{problem}")


@pytest.mark.parametrize(
    ("arguments", "problem"),
    [
        (["--namespace", "raft"], "--namespace needs --on kubernetes."),
        (["--raft", __file__, "--on", "kubernetes"], "--raft needs --on simulator or local."),
        (["--registry", "here"], "--registry needs --server."),
        (["--server", __file__, "--on", "simulator"], "--server needs --on local or kubernetes."),
        (["--server", __file__, "--bug", "votes-twice"], "--bug does not work with --server. Remove one of them."),
        (["--duration", "30s"], "three-writes has no step that can be repeated."),
    ],
)
def test_option_without_effect_is_rejected(arguments, problem):
    done = CliRunner().invoke(experiment, ["run", "three-writes", *arguments])
    assert problem in f"{done.output} {done.exception}"
    assert getattr(done.exception, "exit_code", done.exit_code) == 2


@pytest.mark.parametrize("platform", [platform for place in PLACES.values() for platform in place if platform])
def test_command_has_each_option_of_a_platform(platform):
    assert {*options_of(platform)} <= {parameter.name for parameter in experiment.commands["run"].params}


@pytest.mark.slow
def test_random_steps_run_in_the_simulator(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    ran = CliRunner().invoke(experiment, ["run", "all", "--duration", "10s", "--seed", "1"])
    assert "raftlab experiment run all --on simulator --seed 1 --duration 10s" in ran.output
    assert "PASSED  random-faults" in ran.output


def test_steps_follow_each_other_unless_they_say_when():
    steps = (Step(action="kill"), Step(action="pause", at="500ms"), Step(action="kill", duration="1s"))
    assert schedule(steps) == [
        (0, True, 0),
        (0.5, True, 1),
        (2, False, 0),
        (2.5, False, 1),
        (2.5, True, 2),
        (3.5, False, 2),
    ]


def test_step_without_duration_begins_before_it_ends():
    steps = (Step(action="kill", duration="1s"), Step(action="snapshot", duration="0s"), Step(action="kill"))
    assert schedule(steps)[1:] == [(1, False, 0), (1, True, 1), (1, False, 1), (1, True, 2), (3, False, 2)]


def test_command_lists_shows_and_runs():
    runner = CliRunner()
    listed = runner.invoke(experiment, ["list"])
    assert [line.split()[0] for line in listed.output.splitlines()] == catalog.names()
    assert "action: partition" in runner.invoke(experiment, ["show", "leader-isolated"]).output
    ran = runner.invoke(experiment, ["run", "three-writes"])
    assert ran.exit_code == 0
    assert "PASSED  three-writes" in ran.output
    rejected = runner.invoke(experiment, ["run", "three-writes", "--on", "moon"])
    assert rejected.exit_code == 2
    assert all(name in rejected.output for name in PLATFORMS)


def test_folder_without_write_access_is_one_clear_error(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "artifacts").touch()  # root may write everywhere, but not into a file
    done = CliRunner().invoke(experiment, ["run", "three-writes"])
    assert (type(done.exception), done.output) == (SettingsError, "")
    assert "Cannot create artifacts/experiments/" in str(done.exception)


def test_result_names_every_broken_rule():
    twice, other = Violation(rule="One vote per term", what="n4 voted twice."), Violation(rule="Log Matching", what="")
    evidence = Evidence(
        histories=Histories(), elections=(), voters=3, violations=[twice, twice, other], rules_checked_on=""
    )
    rules = check(catalog.read(catalog.find("three-writes")), Observed(evidence, (), 0.0, 1.0))[0]
    assert (rules.status, rules.detail) == (
        "failed",
        "n4 voted twice. Violated rules: One vote per term, Log Matching.",
    )


def test_late_acknowledgment_does_not_end_a_write_gap():
    """A write was committed before the leader lost its majority, but the client got the response only later."""
    experiment = catalog.read(catalog.find("majority-down"))
    times_s = [(0.5, 0.6), (0.9, 3.5), (6.0, 6.1)]
    writes = [
        Operation(client="c", id=number, op="put", key="k", call=int(call * 1e9), return_=int(end * 1e9), result="ok")
        for number, (call, end) in enumerate(times_s)
    ]
    evidence = Evidence(
        histories=Histories(operations=writes), elections=(), voters=3, violations=(), rules_checked_on=""
    )
    kill = TargetedFault(experiment.steps[0], ("n1", "n2"), at_s=1.0, end_s=5.0)
    results = {result.expectation: result for result in check(experiment, Observed(evidence, [kill], 0.8, 7.0))}
    assert results["write_gap_above: 3500ms"].status == "passed"


def test_smallest_set_counts_equal_faults(monkeypatch):
    figure_8 = catalog.read(catalog.find("figure-8"))
    monkeypatch.setattr("raftlab.experiments.minimize._first_failed", lambda *given: len(given[-1]) > 1)
    assert smallest(figure_8, Simulator(), len(figure_8.steps)) == ["partition of a minority (2 times)"]


def test_json_says_why_nothing_ran(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    done = CliRunner().invoke(experiment, ["run", "unknown", "--json"])
    found = json.loads(done.stdout)
    assert (found["result"], found["experiments"]) == ("inconclusive", [])
    assert "There is no experiment or file named 'unknown'" in found["markdown"]


@pytest.mark.slow
def test_report_shows_a_missed_expectation(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "mine.yaml").write_text(VALID.replace("linearizable: true", "write_gap_below: 1ms"))
    assert "FAILED  mine" in CliRunner().invoke(experiment, ["run", "mine.yaml"]).output
    (folder,) = (tmp_path / "artifacts" / "experiments").iterdir()
    (violation,) = json.loads((folder / "verdict.json").read_text())["violations"]
    assert violation["what"].startswith("Expected write_gap_below: 1ms. Found: longest time")
    assert violation["what"] in html.unescape((folder / "report.html").read_text())


def digest(*steps):
    """Identify a simulated run with these steps."""
    playground = Playground(PlaygroundPlan(experiment=replace(catalog.read(catalog.find("three-writes")), steps=steps)))
    playground.advance(4.0)
    return playground.digest()


@pytest.mark.slow
def test_simulator_can_do_every_action():
    without = digest()
    unchanged = [name for name in ACTIONS if digest(Step(action=name)) == without]
    assert unchanged == ["drop_vote_requests"], "only this step needs an election to have an effect"

    kill = Step(action="kill", at="0s")
    assert digest(kill, Step(action="drop_vote_requests", target="all", at="0s")) != digest(kill)


def test_document_lists_every_action():
    page = (catalog.FOLDER.parent / "docs" / "reference" / "experiment-file.md").read_text()
    for name, action in ACTIONS.items():
        able = ["yes" if name in platform.actions else "no" for platform in PLATFORMS.values()]
        options = ", ".join(f"`{option}`" for option in action.options) or "none"
        row = " | ".join((f"`{name}`", action.meaning, options, *able))
        assert f"| {row} |" in page, f"docs/reference/experiment-file.md: expected the row | {row} |"


def test_each_expectation_has_a_check_and_a_description():
    fields = Expectations.__struct_fields__
    assert set(fields) == set(CHECKS), "write the check in raftlab/experiments/judging/expectations.py"
    page = (catalog.FOLDER.parent / "docs" / "reference" / "experiment-file.md").read_text()
    assert [name for name in fields if f"| `{name}: " not in page] == [], "describe them in experiment-file.md"


def test_document_describes_each_situation():
    page = (catalog.FOLDER.parent / "docs" / "reference" / "experiment-file.md").read_text()
    assert [name for name, situation in SITUATIONS.items() if f"| `{name}` | {situation.meaning}" not in page] == []


def test_each_experiment_declares_a_situation():
    assert [name for name in catalog.names() if not catalog.read(catalog.find(name)).reach] == []


def test_fault_that_ends_before_the_failover_is_inconclusive_unless_it_is_held(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    text = VALID.replace("kill, target: leader", "pause, duration: 50ms") + "reach: [failover]\n"
    (tmp_path / "mine.yaml").write_text(text)
    found = json.loads(CliRunner().invoke(experiment, ["run", "mine.yaml", "--json"]).stdout)
    assert (found["result"], found["covered"]) == ("inconclusive", [])
    assert found["not_covered"] == ["mine: Not reached: failover."]
    (folder,) = (tmp_path / "artifacts" / "experiments").iterdir()
    assert json.loads((folder / "verdict.json").read_text())["result"] == "inconclusive"
    (tmp_path / "mine.yaml").write_text(text.replace("50ms", "50ms, until: failover"))
    found = json.loads(CliRunner().invoke(experiment, ["run", "mine.yaml", "--json"]).stdout)
    assert (found["result"], found["covered"]) == ("passed", ["failover"])


def test_rejected_change_of_members_proves_nothing(tmp_path):
    """The leader accepts one change at a time."""
    file = tmp_path / "two.yaml"
    steps = ("{action: add_member, duration: 1s}", "{action: remove_member, target: follower, at: 0s, duration: 1s}")
    steps_text = "".join(f"  - {step}\n" for step in steps)
    file.write_text(f"name: two\nlesson: Two changes.\nsteps:\n{steps_text}expect: {{linearizable: true}}\n")
    found = CliRunner().invoke(experiment, ["run", str(file)])
    assert "INCONCLUSIVE  two" in found.output
    assert "remove_member: the leader rejected the membership change" in found.output
