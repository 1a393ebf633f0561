"""The safety tests pass five different designs, and name the broken rule after a small edit of them or the engine."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

import raft_zmq
from raftlab import rules
from raftlab.safety.run import run_tests
from tests.simulation.planting import changed, first_violation

pytestmark = pytest.mark.slow

DESIGNS = Path(__file__).with_name("legal_designs")
ROOT = Path(__file__).parents[2]
PRINT_FIRST_RULE = "from tests.simulation.planting import first_violation; print(first_violation().rule_id)"

IN_DESIGNS = {  # the design, the text, its replacement, the rule and the function
    "heartbeat clears the vote": (
        "a_figure2",
        "        if args.prev_log_index >=",
        "        self.voted_for = None\n        if args.prev_log_index >=",
        rules.VOTE_NEVER_CHANGES,
        "request_vote",
    ),
    "truncates before any entries": (
        "a_figure2",
        "for entry in args.entries:",
        "for entry in args.entries:\n            del self.log[entry.index :]",
        rules.TRUNCATES_ONLY_A_CONFLICT,
        "append_entries",
    ),
    "old votes count": (
        "a_figure2",
        "reply.term == self.current_term and reply.vote_granted",
        "reply.vote_granted",
        rules.WON_BY_A_MAJORITY,
        "vote_reply",
    ),
    "old replies count": (
        "b_everything",
        "message.term == self.current_term and sender in",
        "sender in",
        rules.COMMITTED_IS_DURABLE,
        "_on_append_reply",
    ),
    "commits up to its own last entry": (
        "b_everything",
        "min(request.leader_commit, verified)",
        "min(request.leader_commit, self.log[-1].index)",
        rules.COMMITS_WHAT_WAS_COMMITTED,
        "_on_append",
    ),
    "reads before the no-op commits": (
        "b_everything",
        "while self.reads and self._committed_own_term():",
        "while self.reads:",
        rules.READ_IS_FRESH,
        "_serve_reads",
    ),
    "Figure 8": (
        "c_roles",
        " and s.term_at(replicated) == s.current_term",
        "",
        rules.LEADER_COMMITS_ITS_OWN_TERM,
        "try_commit",
    ),
    "vote in a known term is not saved": (
        "c_roles",
        "        self.voted_for = candidate\n        self.dirty = True\n",
        "        self.voted_for = candidate\n",
        rules.PROMISE_IS_DURABLE,
        "flush",
    ),
    "half is a majority": (
        "d_ticks",
        "(len(self.peers) + 1) // 2 + 1",
        "len(self.peers) // 2 + 1",
        rules.WON_BY_A_MAJORITY,
        "handle_vote_resp",
    ),
    "match index survives an election": (
        "d_ticks",
        "self.acked[p] = 0",
        "self.acked.setdefault(p, 0)",
        rules.COMMITTED_IS_DURABLE,
        "handle_append_resp",
    ),
    "log of the same length is not saved": (
        "e_patient",
        ", len(self.log), self.log[-1].term)",
        ", len(self.log))",
        rules.PROMISE_IS_DURABLE,
        "_follow",
    ),
    "later term or longer log wins": (
        "e_patient",
        "fresh = request.last_log_term > tip.term",
        "fresh = request.last_log_term > tip.term or request.last_log_index > tip.index",
        rules.ELECTION_RESTRICTION,
        "_consider",
    ),
    "acknowledges its whole log": (
        "c_roles",
        "return True, end",
        "return True, self.last_index",
        rules.LOG_MATCHING,
        "flush",
    ),
    "heartbeat skips the consistency check": (
        "d_ticks",
        "if self.log[i].term != m.prev_log_term:",
        "if m.entries and self.log[i].term != m.prev_log_term:",
        rules.LOG_MATCHING,
        "handle_append",
    ),
}
IN_THE_ENGINE = {  # the file, the text, its replacement and the rule
    "vote in a known term is not written": (
        "core/raft.py",
        "state.current_term != written.current_term or state.voted_for != written.voted_for",
        "state.current_term != written.current_term",
        rules.PROMISE_IS_DURABLE,
    ),
    "Figure 8": (
        "core/rules.py",
        " or state.log.term_at(index) != state.current_term:",
        ":",
        rules.LEADER_COMMITS_ITS_OWN_TERM,
    ),
    "commits unverified entries": (
        "core/following.py",
        "min(request.leader_commit, match_index)",
        "min(request.leader_commit, state.log.last_index)",
        rules.COMMITS_WHAT_WAS_COMMITTED,
    ),
    "acknowledges before the sync": (
        "core/following.py",
        "    state.send_after_sync(sender, reply)",
        "    state.send(sender, reply)",
        rules.PROMISE_IS_DURABLE,
    ),
    "pre-vote counts as a vote": (
        "core/elections.py",
        "if reply.pre_vote:",
        "if reply.pre_vote and state.role is not Role.CANDIDATE:",
        rules.WON_BY_A_MAJORITY,
    ),
    "stepping down clears the vote": (
        "core/rules.py",
        "    changed = was_active or",
        '    state.voted_for = "" if was_active else state.voted_for\n    changed = was_active or',
        rules.VOTE_NEVER_CHANGES,
    ),
    "node replies before it writes": (
        "node/loop.py",
        "        writes = ready.hard_state",
        "        parts.network.to_peers(ready.messages_after_sync)\n        writes = ready.hard_state",
        rules.PROMISE_IS_DURABLE,
    ),
    "term and vote alone are not synced": (
        "storage/wal.py",
        "self._disk.fdatasync(self._descriptor)\n        except OSError as error:\n            raise",
        "(record.entries or record.start) and self._disk.fdatasync(self._descriptor)\n"
        "        except OSError as error:\n"
        "            raise",
        rules.PROMISE_IS_DURABLE,
    ),
}


@pytest.mark.parametrize("file", sorted(DESIGNS.glob("*.py")), ids=lambda file: file.stem)
@pytest.mark.usefixtures("few_majorities")
def test_design_runs_every_scenario_to_its_end(file):
    tests = run_tests(file)

    assert (tests.violations, tests.missing) == ([], [])
    assert not tests.not_tested[0].startswith("The rest of the simulated")


@pytest.mark.parametrize("name", IN_DESIGNS)
def test_mistake_in_a_design_fails_at_its_root_cause(name, tmp_path):
    design, old, new, rule, function = IN_DESIGNS[name]

    found = first_violation(changed(tmp_path, old, new, DESIGNS / f"{design}.py"))

    assert (found.rule_id, found.function.partition("(")[0]) == (rule.id, function)


@pytest.mark.parametrize("name", IN_THE_ENGINE)
def test_edit_of_the_engine_fails_at_its_root_cause(name, tmp_path):
    path, old, new, rule = IN_THE_ENGINE[name]
    file = shutil.copytree(Path(raft_zmq.__file__).parent, tmp_path / "raft_zmq") / path
    changed(tmp_path, old, new, file).replace(file)

    environment = {**os.environ, "PYTHONPATH": f"{tmp_path}:{ROOT}"}
    done = subprocess.run(
        [sys.executable, "-P", "-c", PRINT_FIRST_RULE], env=environment, capture_output=True, text=True
    )

    assert done.stdout.strip() == rule.id, done.stderr
