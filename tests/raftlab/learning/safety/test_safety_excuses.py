"""The safety tests for the engine excuse only the listed checks of efficiency."""

from unittest.mock import Mock

import pytest
from click.testing import CliRunner

from raft_zmq import events
from raft_zmq.core import elections
from raft_zmq.requests.reads import Reads
from raftlab.base import rules
from raftlab.learning.lessons.verdicts import NOT_SAFETY
from raftlab.learning.safety import engine
from raftlab.learning.safety.command import safety
from raftlab.learning.safety.run import run_tests
from raftlab.simulation.core.checker import ViolationError
from raftlab.simulation.core.simulation import TooSlowError, UndecidedError
from raftlab.simulation.nodes import run as nodes
from raftlab.simulation.nodes.checker import Checker
from tests.raftlab.learning.planting import first_in_engine
from tests.raftlab.simulation.nodes.injected_bugs import BUGS
from tests.support.sampling import sweep

BUG = {bug.name: bug for bug in BUGS}
WITHOUT_A_RULE_OF_THEIR_OWN = (
    "watch_reorders_changes",
    "pending_writes_are_acknowledged",
    "watch_skips_a_snapshot",
    "watch_repeats_a_change",
    "watch_omits_deletes",
)


@pytest.mark.slow
@pytest.mark.parametrize("name", sweep(WITHOUT_A_RULE_OF_THEIR_OWN, "watch_omits_deletes"))
def test_broken_guarantee_fails(name):
    with BUG[name].injected():
        assert first_in_engine("Nodes").rule_id == rules.ENGINE_GUARANTEES.id


def test_engine_that_votes_while_it_has_a_leader_fails_the_command(monkeypatch):
    monkeypatch.setattr(elections, "protects_leader", lambda *_: False)

    result = CliRunner().invoke(safety, ["--only", "NodesWithIsolatedLeaders"])

    assert result.exit_code == 1
    assert "although it has a leader" in " ".join(result.output.split())


@pytest.mark.slow
def test_new_leader_that_reads_before_applying_its_backlog_fails(monkeypatch):
    observe, granted = Checker._observe, Reads.granted
    no_op_index = 0

    def note_election(checker, node, event):
        nonlocal no_op_index
        if isinstance(event, events.BecameLeader):
            no_op_index = event.last_log_index + 1
        observe(checker, node, event)

    def skip_earlier_terms(reads, waiting, read_index, last_applied):
        granted(reads, waiting, read_index, read_index if last_applied < no_op_index <= read_index else last_applied)

    monkeypatch.setattr(Checker, "_observe", note_election)
    monkeypatch.setattr(Reads, "granted", skip_earlier_terms)

    assert first_in_engine("NodesWithSlowApply").rule_id in (rules.READ_IS_FRESH.id, rules.LINEARIZABILITY.id)


@pytest.mark.slow
def test_inefficiency_does_not_end_the_run():
    bug = BUG["applying_never_yields"]
    plan = bug.plan(bug.find()[0])

    with bug.injected():
        with pytest.raises(ViolationError) as raised:
            nodes.check_plan(plan, ignored=frozenset())
        nodes.check_plan(plan, ignored=NOT_SAFETY)

    assert raised.value.rule == rules.APPLYING_YIELDS


def test_cluster_that_does_not_recover_fails(monkeypatch):
    monkeypatch.setattr(engine.nodes, "check_plan", Mock(side_effect=TooSlowError("expected a leader\nn1: down")))

    (found,) = run_tests(None, "NodesWithFailedSyncs").violations

    assert (found.rule_id, found.what) == (rules.RECOVERS_FROM_FAULTS.id, "A wait timed out: expected a leader.")


def test_undecided_history_neither_fails_nor_passes(monkeypatch):
    monkeypatch.setattr(engine.nodes, "check_plan", Mock(side_effect=UndecidedError("the history is undecided")))

    tests = run_tests(None, "NodesWithFailedSyncs")

    assert (tests.passed, tests.violations) == ([], [])
    assert "undecided" in tests.not_tested[0]
