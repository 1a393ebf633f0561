"""The result of the safety tests joins the verdict of a run."""

import msgspec

from raftlab.base import rules
from raftlab.verdict.check import check_run
from raftlab.verdict.facts import FaultScenario, Run
from raftlab.verdict.reading.gather import gather
from raftlab.verdict.safety_tests import SAFETY_TESTS_FILE, SKIPPED, SafetyTests
from raftlab.verdict.verdict import Violation, of


def simulated(rule):
    return of(rule, Violation(what="It happened.", simulated=True, repeat="the replay"))


def statuses(verdict):
    return {check.name: check.status for check in verdict.checks}


def test_passed_tests_get_one_row_and_say_what_they_left_out(tmp_path):
    tests = SafetyTests(code="my_raft.py", passed=["SaveVote"], not_tested=["Snapshots."])
    (tmp_path / SAFETY_TESTS_FILE).write_bytes(msgspec.json.encode(tests))
    (tmp_path / "n1.log").touch()

    verdict = check_run(gather(tmp_path))

    assert statuses(verdict)["Safety tests"] == "pass"
    assert verdict.not_tested == ("Snapshots.",)


def test_violations_fail_their_rows_and_keep_their_order_and_their_replay():
    found = [simulated(rules.PROMISE_IS_DURABLE), simulated(rules.ONE_VOTE_PER_TERM)]

    verdict = check_run(Run(repeat="make lab", safety_tests=SafetyTests(code="my_raft.py", violations=found)))

    assert verdict.result == "failed"
    assert list(verdict.violations) == found
    assert statuses(verdict)["Sync before reply"] == statuses(verdict)["One vote per term"] == "fail"
    assert "Safety tests" not in statuses(verdict)


def test_a_scenario_that_could_not_run_is_inconclusive():
    tests = SafetyTests(code="my_raft.py", passed=["SaveVote"], missing=["It did not respond."])

    assert statuses(check_run(Run(safety_tests=tests)))["Safety tests"] == "inconclusive"


def test_only_a_run_of_the_lab_mentions_skipped_tests():
    assert check_run(Run(fault_scenario=FaultScenario())).not_tested == (SKIPPED,)
    assert check_run(Run()).not_tested == ()
