"""The simulator names the broken rule and the events that led to the violation."""

import json
import re
from collections import Counter

import pytest
from click.testing import CliRunner

from raftlab.simulation.command import simulate
from raftlab.simulation.core import command
from raftlab.simulation.core.known_bugs import BUGS, find
from raftlab.simulation.core.network import NORMAL
from raftlab.simulation.core.run import CoreResult, run_plan
from raftlab.simulation.core.run_folder import write_run
from raftlab.simulation.core.world import World
from raftlab.verdict.reading.gather import MESSAGES_FILE
from raftlab.verdict.verdict import Violation


def test_violation_names_missing_votes():
    bug = next(bug for bug in BUGS if bug.name == "counts_votes_by_message")
    seeds = range(24, 50)  # earlier seeds break other rules
    violations = (run_plan(bug.plan(seed), bug.inject)[0].violation for seed in seeds)
    found = next(each for each in violations if each and each.rule == "Leader Completeness")
    assert found.section == "Figure 3, §5.4"
    assert f"{found.node} became leader in term {found.term} without committed entry" in found.what
    assert found.why[-1].endswith("did not vote for it.")


@pytest.mark.slow
def test_explanation_leaves_out_what_others_did():
    bug = next(bug for bug in BUGS if bug.name == "reads_before_the_first_commit_of_the_term")
    seed, _ = find(bug)
    found = run_plan(bug.plan(seed), bug.inject)[0].violation
    assert f"{found.node} served a read" in found.what
    assert found.why
    assert all(f" {found.node} " in reason or f"of term {found.term}" in reason for reason in found.why)


def test_violation_without_term_explains_its_server():
    bug = next(bug for bug in BUGS if bug.name == "truncates_without_a_conflict")
    seed, _ = find(bug)
    found = run_plan(bug.plan(seed), bug.inject)[0].violation
    assert found.rule == "Only conflicting entries are deleted"
    assert re.search(rf"{found.node} deleted entry (\d+) \(term \d+\), although the leader's entry \1 ", found.why[-1])


def test_messages_of_a_run_have_their_own_times(tmp_path):
    """A lost message is not taken for a later one with the same content."""
    world = World.cluster(3)
    world.run(until=world.agreed)
    world.partition([[node_id] for node_id in world.servers])
    world.run_for(0.2)
    world.heal()
    world.run_for(0.2)
    write_run(tmp_path, world, None)
    messages = [json.loads(line) for line in (tmp_path / MESSAGES_FILE).read_text().splitlines()]
    took_s = [message["received"] - message["sent"] for message in messages if message["received"]]
    assert len(took_s) < len(messages)
    assert max(took_s) < NORMAL.delay_s_max + 1e-5


@pytest.mark.slow
def test_long_explanation_is_wrapped_between_words(monkeypatch):
    why = f"n4 became leader of term 4 with the votes of {', '.join(f'n{number}' for number in range(1, 15))}."
    failed = CoreResult(1, Counter(), "InvariantError", Violation(what="-", why=(why,)))
    monkeypatch.setattr(command, "run_seed", lambda _: failed)
    found = CliRunner().invoke(simulate, ["--core", "--seeds", "2", "--jobs", "1"])
    assert why not in found.output
    assert why in " ".join(found.output.split())
