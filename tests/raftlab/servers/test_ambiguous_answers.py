"""A server is not accused because of answers whose meaning its description does not say."""

import itertools

import msgspec
import pytest

from raftlab.experiments.judging import expectations, judge
from raftlab.experiments.plan import catalog
from raftlab.experiments.plan.experiment_format import Step
from raftlab.experiments.plan.targets import TargetedFault
from raftlab.verdict.checks import clients
from raftlab.verdict.facts import Histories, Run
from tests.raftlab.verdict.finding_samples import BEGIN_S, NODES, get, put

DONE = 'status 200: {"Ok": {"index": %d}}'
FORWARD = 'status 200: {"Err": {"ForwardToLeader": {"leader_id": %d}}}'
MISSING = 'status 200: {"Ok": null}'
TIMEOUT = 'status 200: {"Err": "timeout"}'


def with_answer(operation, answer):
    return msgspec.structs.replace(operation, answer=answer)


def check(*operations):
    """The lost writes and the missing evidence, in a history that shows what ten ordinary answers look like."""
    writes = [with_answer(put("n1", f"known{number}", 0.1 * number), DONE % number) for number in range(10)]
    reads = [get("n2", write.key, 1.5, write.value) for write in writes]
    missing = [with_answer(get("n2", f"none{number}", 1.5, None), MISSING) for number in range(10)]
    history = sorted([*writes, *reads, *missing, *operations], key=lambda operation: operation.call)
    run = Run(histories=Histories(history))
    lost, broken = clients.acknowledged_writes(run), clients.linearizability(run)
    assert bool(lost.missing) == bool(broken.missing)
    return [violation.what for violation in (*lost.violations, *broken.violations)], " ".join(lost.missing)


def lost(write, answer=MISSING):
    return [with_answer(get(node, write.key, 4 + number, None), answer) for number, node in enumerate(NODES)]


def test_acknowledgment_that_looks_unlike_the_others_is_asked_about():
    write = with_answer(put("n3", "k", 2), FORWARD % 1)
    violations, missing = check(write, *lost(write))
    assert violations == []
    assert missing.startswith(
        f"What does the response `{FORWARD % 1}` mean? n3 sent it for 1 write, such as put-n3-k#2."
    )
    assert f"For comparison, another response with this meaning is `{DONE % 0}`." in missing


def test_doubtful_answers_are_no_writes_without_a_majority():
    answers = [(put("n1", f"k{number}", 2 + 0.1 * number), FORWARD) for number in range(5)]
    answers += [(put("n1", f"known{number}", 0.1 * number), DONE) for number in range(10)]
    writes = [with_answer(answer, text % 7) for answer, text in answers]
    reads = [get("n2", write.key, 9, write.value) for write in writes[5:]]
    histories = Histories(sorted([*writes, *reads], key=lambda operation: operation.call))
    links = frozenset({("n1", "n2"), ("n1", "n3")})
    cut = TargetedFault(Step(action="partition"), nodes=("n1",), links=links, acted_s=(BEGIN_S + 1.5, BEGIN_S + 5))
    evidence = expectations.Evidence(
        histories=histories, elections=(), voters=0, violations=(), rules_checked_on="", nodes=NODES
    )
    experiment = catalog.read(catalog.find("three-writes"))
    results = judge.check(experiment, expectations.Observed(evidence, [cut], BEGIN_S, BEGIN_S + 9))
    [found] = [result for result in results if result.expectation == expectations.MAJORITY]
    assert (found.status, found.detail.partition("`")[0]) == ("inconclusive", "What does the response ")


def test_loss_after_ordinary_answers_is_proven():
    write = with_answer(put("n3", "k", 2), DONE % 4711)
    violations, missing = check(write, *lost(write))
    assert violations[0] == "The acknowledged write put-n3-k#2 of key k is lost."
    assert missing == ""


def test_error_that_counts_as_missing_key_is_asked_about():
    write = with_answer(put("n1", "k", 2), DONE % 11)
    violations, missing = check(write, *lost(write, TIMEOUT), get("n2", "k", 9, write.value))
    assert violations == []
    assert "It is treated as a missing key, even though the key had been written." in missing


def test_write_that_took_effect_was_not_certainly_undone():
    write = with_answer(put("n2", "k", 2, result="fail"), "status 303: redirect to /k")
    violations, missing = check(write, get("n1", "k", 3, write.value))
    assert violations == []
    assert "`status 303: redirect to /k`" in missing
    assert "It counts as a definite failure, but reads return the written value." in missing


def test_server_that_mixes_up_answers_has_not_lost_writes():
    write, other = put("n3", "k", 2), put("n3", "x", 2.1)
    history = [write, other, get("n1", "x", 3, write.value), *lost(write)]
    run = Run(histories=Histories(history))
    found = clients.acknowledged_writes(run)
    assert found.violations == []
    assert "misrouted" in found.missing[0]
    assert clients.linearizability(run).violations


def test_answers_that_always_differ_are_no_sign():
    """Here, each answer has a text of its own."""
    names = map("".join, itertools.product("abcdefgh", repeat=3))
    write = with_answer(put("n3", "k", 2), "status 200: xyz")
    others = [with_answer(put("n1", f"x{number}", 0.1 * number), f"status 200: {next(names)}") for number in range(30)]
    violations, _ = check(
        write, *lost(write), *others, *(get("n2", operation.key, 5, operation.value) for operation in others)
    )
    assert len(violations) == 2


@pytest.mark.parametrize(
    ("reads", "is_lost", "is_clear"),
    [
        ([("n3", 2.02, None)], False, False),  # a replica that may be behind
        ([("n3", 2.02, None), ("n3", 4, "value")], False, True),
        ([("n3", 2.02, None), ("n2", 4, None), ("n3", 4.1, None)], True, True),
        ([("n3", 2.02, None), ("n1", 2.8, None), ("n2", 2.9, None)], False, False),  # other writes come later
    ],
)
def test_write_that_one_replica_does_not_show_is_not_lost(reads, is_lost, is_clear):
    write = put("n1", "k", 2, value="value")
    operations = [write, *(get(node, "k", at, value) for node, at, value in reads)]
    history = sorted([*operations, put("n2", "x", 3)], key=lambda operation: operation.call)
    run = Run(histories=Histories(history))
    found = clients.acknowledged_writes(run)
    assert (bool(found.violations), not found.missing) == (is_lost, is_clear)
    assert clients.linearizability(run).violations, "it returned old data"


@pytest.mark.parametrize("result", ["ok", "unknown"])
def test_write_that_another_one_hides_is_not_lost(result):
    """Both were under way at the same time, and a replica was behind for a moment."""
    writes = [put("n1", "k", 2, value="first"), put("n1", "k", 2.005, took=0.1, result=result, value="second")]
    reads = [get("n3", "k", 2.02, None), *(get(node, "k", 4, "second") for node in NODES)]
    run = Run(histories=Histories([*writes, *reads]))
    assert not clients.acknowledged_writes(run).violations
    assert clients.linearizability(run).violations, "it returned old data"


def test_old_data_is_no_proof_of_a_later_loss():
    write, proof = put("n1", "k", 2, value="value"), get("n1", "k", 6, None)
    reads = [get("n3", "k", 2.02, None), get("n3", "k", 3, "value"), proof, get("n3", "k", 7, None)]
    (violation,) = clients.acknowledged_writes(Run(histories=Histories([write, *reads]))).violations
    assert violation.why[1].startswith(proof.name)
