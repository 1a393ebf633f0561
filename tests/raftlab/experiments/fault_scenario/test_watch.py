"""A violation that the lab has seen stays in the verdict, whichever lines are left when the logs are collected."""

import json
from types import SimpleNamespace
from unittest.mock import MagicMock

import msgspec
import pytest

from raftlab.base import rules
from raftlab.experiments.fault_scenario import run
from raftlab.experiments.fault_scenario.watch import BrokenError, LogWatch
from raftlab.verdict.check import check_run
from raftlab.verdict.facts import SITUATIONS_FILE, FaultScenario, Run
from tests.raftlab.verdict.logged import applies, event, follows, leads, log, started

COMMITS = [started(), leads(1), applies(1, 8)]
LEADS_WITHOUT_IT = [started(), leads(2, last=(4, 1), at_s=9)]


def text_of(node, events):
    return "".join(f"{json.dumps(line.raw)}\n" for line in log(node, *events).events)


def watching(logs, earlier_pod=()):
    """A watch that has begun on nodes with these events, and its scenario."""
    cluster = SimpleNamespace(
        node_ids=lambda: list(logs),
        logs_of=lambda node: [text_of(node, earlier_pod), text_of(node, logs[node])],
        control=SimpleNamespace(statuses=dict),
        now_s=lambda: 10.0,
    )
    scenario = FaultScenario()
    watch = LogWatch(cluster, scenario)
    watch.begin()
    return watch, scenario


def after_seeing(**events):
    logs = {node: [started()] for node in events}
    watch, scenario = watching(logs)
    logs.update(events)
    with pytest.raises(BrokenError):
        watch.checked_logs()
    return scenario


def verdict_of(scenario, **collected):
    saved = msgspec.json.decode(msgspec.json.encode(scenario), type=FaultScenario)
    return check_run(Run(logs=[log(node, *events) for node, events in collected.items()], fault_scenario=saved))


def statuses(verdict):
    return {check.rule_id: check.status for check in verdict.checks}


def test_violation_is_kept_with_its_rule_time_node_and_lines():
    scenario = after_seeing(a=COMMITS, b=LEADS_WITHOUT_IT)
    verdict = verdict_of(scenario, a=COMMITS[:1], b=[started(), *LEADS_WITHOUT_IT])

    (found,) = verdict.violations
    assert statuses(verdict)[rules.LEADER_COMPLETENESS.id] == "fail"
    assert (found.rule, found.node, found.ts) == ("Leader Completeness", "b", "1970-01-01T00:00:09.000000Z")
    assert found.what == "b became the leader of term 2 without entry 8 (term 1), which is committed."
    assert found.evidence == ("b.log:3", "situations.json")  # the line of b has moved, and that of a is gone
    assert [line["event"] for line in scenario.seen_in_logs[0].lines] == ["applied", "became_leader"]


@pytest.mark.parametrize("left", [COMMITS, [started(), leads(1), applies(1, 6)]], ids=["same", "in other words"])
def test_violation_that_is_found_again_counts_once(left):
    verdict = verdict_of(after_seeing(a=COMMITS, b=LEADS_WITHOUT_IT), a=left, b=LEADS_WITHOUT_IT)
    assert [found.evidence for found in verdict.violations] == [("a.log:3", "b.log:2")]


def test_second_leader_counts_once_whichever_line_names_it():
    scenario = after_seeing(a=[started(), leads(1)], b=[started(), leads(1)], c=[started(), follows(1, "b", at_s=5)])
    verdict = verdict_of(scenario, a=[started(), leads(1)], b=[], c=[started(), follows(1, "b", at_s=5)])
    assert [found.rule for found in verdict.violations] == ["Election Safety"]


def test_crash_does_not_hide_the_violation_in_the_same_reading():
    crashed = [*COMMITS, event("node_stopped", 1, reason="AssertionError")]
    verdict = verdict_of(after_seeing(a=crashed, b=LEADS_WITHOUT_IT), a=[], b=[])
    assert [found.rule_id for found in verdict.violations] == [rules.LEADER_COMPLETENESS.id, rules.FAULT_SCENARIO.id]


@pytest.mark.parametrize(
    ("other", "told"), [(LEADS_WITHOUT_IT, "Bad entry."), ([started()], "Bad entry. Keep a copy.")]
)
def test_crash_gives_its_advice_only_if_no_violation_explains_it(other, told):
    scenario = after_seeing(a=[*COMMITS, event("node_stopped", 1, reason="Bad entry. Keep a copy.")], b=other)
    assert [crash.what for crash in scenario.violations] == [f"a crashed: {told}"]


def test_lost_state_is_kept_although_no_restart_is_left_to_check():
    verdict = verdict_of(after_seeing(a=[*COMMITS, started(1)]), a=[started(1)])
    assert statuses(verdict)[rules.STATE_SURVIVES_RESTARTS.id] == "fail"


def test_violation_from_before_the_scenario_is_kept_but_does_not_stop_it():
    logs = {"a": COMMITS, "b": LEADS_WITHOUT_IT}
    watch, scenario = watching(logs)
    logs["b"] = [started(), *LEADS_WITHOUT_IT]  # its lines have other numbers now
    watch.checked_logs()

    assert [found.node for found in verdict_of(scenario, a=[], b=[]).violations] == ["b"]


def test_index_that_went_back_before_the_scenario_is_kept():
    _, scenario = watching({"a": [*COMMITS, applies(1, 2)]})

    assert statuses(verdict_of(scenario, a=[]))[rules.COMMITTED_ENTRIES_STAY.id] == "fail"


def test_new_pod_whose_start_was_rotated_away_accuses_nobody():
    earlier_pod, logs = list(COMMITS), {"a": [applies(1, 2)]}
    watch, scenario = watching(logs, earlier_pod)

    watch.checked_logs()

    assert scenario.seen_in_logs == []


def test_violation_is_saved_when_the_run_is_interrupted(tmp_path, monkeypatch):
    def interrupt(lab, phases):
        raise KeyboardInterrupt

    logs = {"a": COMMITS, "b": LEADS_WITHOUT_IT}
    cluster = MagicMock(evidence_folder=tmp_path, node_ids=lambda: list(logs), now_s=lambda: 10.0)
    cluster.logs_of = lambda node: [text_of(node, logs[node])]
    monkeypatch.setattr(run, "run_phases", interrupt)

    with pytest.raises(KeyboardInterrupt):
        run.run(cluster, is_new=True, say=print)

    saved = msgspec.json.decode((tmp_path / SITUATIONS_FILE).read_bytes(), type=FaultScenario)
    assert [seen.check for seen in saved.seen_in_logs] == [rules.LEADER_COMPLETENESS.id]
