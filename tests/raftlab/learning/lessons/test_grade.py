"""How the lessons explain a failure. test_mistakes.py and test_designs.py check which programs fail."""

import json
import re
import shlex
import subprocess
import sys
from pathlib import Path

import msgspec
import pytest
from click.testing import CliRunner

from raftlab.cli.grade import grade
from raftlab.learning import template
from raftlab.learning.lessons.child import in_child
from raftlab.learning.lessons.grade import INCLUDED, LESSONS, run_lesson
from raftlab.learning.runtime.limits import RESPONSE_S_MAX
from raftlab.learning.runtime.program import PRINTED_LINES_MAX
from tests.raftlab.experiments.verdicts import without_stall
from tests.raftlab.learning.rafts.endless_loops import OUT_OF_CPU_TIME, without_wait
from tests.raftlab.learning.rafts.mistakes import SOLUTION, find, named, results_of
from tests.support.sampling import nightly


@pytest.mark.slow
def test_each_lesson_needs_only_its_own_rules(tmp_path):
    """A Raft that elects leaders and copies their log, but rejects commands, fails at the leader's half of lesson 2."""
    file = tmp_path / "elections.py"
    source = SOLUTION.read_text().replace('self.append_as_leader(b"")', "self.send_to_all()")
    file.write_text(source.replace('if self.role != "leader" or (', "if True or ("))
    assert results_of(file, LESSONS[0])[-1].failure is None
    assert results_of(file, LESSONS[1])[-1].scenario == "AppendCommand"
    file.write_text(SOLUTION.read_text().replace("            self.start_election()\n", "            pass\n"))
    assert results_of(file, LESSONS[1])[-1].scenario == "AppendCommand"


@pytest.mark.nightly
def test_repeated_rejections_are_explained(tmp_path):
    mistake = named("gives match_index in a rejection a nonstandard meaning")
    assert "less than prev_log_index" in find(mistake, tmp_path).failure.hint


def test_failure_in_a_folder_names_the_file(tmp_path):
    file = tmp_path / "src" / "raft.py"
    file.parent.mkdir()
    file.write_text(SOLUTION.read_text().replace("self.voted_for in (None, candidate) and ", ""))
    result = CliRunner().invoke(grade, [str(tmp_path), "--only", "OneVote"])
    assert f"{file}:" in "".join(result.output.split())  # a long path is wrapped


def test_names_of_released_scenarios_still_work():
    """Some tests of the MIT labs are part of another scenario, and there were ten random runs."""
    for name in (*INCLUDED, "Random10"):
        assert [scenario for lesson in LESSONS for scenario in lesson.scenarios(only=name)], name
    result = CliRunner().invoke(grade, [str(SOLUTION), "--only", "FailAgree"])
    assert "passed  Backup" in result.output
    assert result.exit_code == 0


def failure_of(source, tmp_path):
    """With all servers in this process, which is much faster."""
    file = tmp_path / "broken.py"
    file.write_text(source)
    return msgspec.structs.asdict(results_of(file, LESSONS[0])[-1].failure)


def failure_in_child(source, tmp_path):
    file = tmp_path / "broken.py"
    file.write_text(source)
    with in_child(file) as examine_in_child:
        *_, result = run_lesson(examine_in_child, LESSONS[0])
    return msgspec.structs.asdict(result.failure)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("line", "replacement", "problem"),
    [
        ("self.votes.add(voter)", "self.votes.append(voter)", "AttributeError: 'set' object has no attribute 'append'"),
        nightly(
            "match_index = self.match",
            "self.send_entries(peer); match_index = self.match",
            "AppendEntries for each AppendReply",
        ),
        ("self.node.send(candidate, ", "for _ in range(3000): self.node.send(candidate, ", "sent more than"),
        ("self.node.send(candidate, ", "self.node.send(1, ", "expected a server name, found 1"),
        ("self.log[-1].index, self.log[-1].term))", "-1, self.log[-1].term))", "this RequestVote is invalid"),
        ("def on_message(self, sender: str, ", "def on_message(self, ", "The node calls on_message(sender, message)."),
        ("(peer, request)", "(peer, AppendEntries(1, 9, 0, entries, 0))", "entries[0].index is 1; expected 10"),
    ],
)
def test_failure_names_the_line(line, replacement, problem, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)  # for the page of the failed cluster
    source = SOLUTION.read_text()
    assert source.count(line) == 1
    failure = failure_of(source.replace(line, replacement), tmp_path)
    assert problem in failure["problem"]
    assert replacement in " ".join([failure["code"], *failure["callers"]])


@pytest.mark.parametrize(
    ("line", "replacement", "problem", "method"),
    [
        ("self.votes.add(voter)", "self.node.send(voter, reply)", "n1 replies to a VoteReply", "on_vote_reply"),
        ('self.role = "candidate"', 'self.role = "candidat"', "role is 'candidat'", "start_election"),
    ],
)
def test_broken_rule_names_the_method(line, replacement, problem, method, tmp_path):
    file = tmp_path / "broken.py"
    file.write_text(SOLUTION.read_text().replace(line, replacement))
    failure = results_of(file, LESSONS[0])[-1].failure
    assert problem in failure.problem
    assert failure.code.startswith(f"def {method}(")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("code", "hint"),
    [
        ("self.votedFor", "every attribute of your class in __init__"),
        ("current_term", "need the prefix self."),
        ("self.log[9]", "Check the index"),
        ("{}[candidate]", "Initialize the key"),
        ("None < 1", "may be None"),
        ("1 / 0", "Add a print"),
        ("self.log = None", ""),  # the problem names the fix
    ],
)
def test_hint_is_about_the_exception(code, hint, tmp_path):
    file = tmp_path / "broken.py"
    file.write_text(SOLUTION.read_text().replace("self.voted_for = candidate", code))
    output = " ".join(CliRunner().invoke(grade, [str(file), "--only", "OneVote", "--hint"]).output.split())
    shown = output.partition(" Hint ")[2]
    assert ("FAILED" in output, hint in shown, bool(shown)) == (True, True, bool(hint)), output


@pytest.mark.slow
@pytest.mark.parametrize(
    ("line", "replacement", "scenario", "rule"),
    [
        (
            "        self.node.send(candidate, ",
            "        if granted: self.node.send(candidate, ",
            "OneVote",
            "respond to",
        ),
        (
            "        self.votes = {self.me}\n        self.node.save()\n",
            "",
            "CommitOwnTerm",
            "Figure 2, persistent state",
        ),
    ],
)
def test_failure_names_the_broken_rule(line, replacement, scenario, rule, tmp_path):
    """And not the rule that the scenario tests, if the class breaks another one."""
    file = tmp_path / "O'Neil (2).py"
    file.write_text(SOLUTION.read_text().replace(line, replacement))
    result = CliRunner().invoke(grade, [str(file), "--only", scenario])
    assert rule in result.output
    assert "Counting" not in result.output
    (repeat,) = [line for line in result.output.replace("\\\n", "").splitlines() if "Repeat" in line]
    assert shlex.split(repeat)[3] == str(file)
    assert repeat.endswith(f"--only {scenario} --hint")


@pytest.mark.parametrize(
    ("line", "replacement", "callers"),
    [
        ("self.log[-1].index + 1)", "1 / 0)", ["self.count_votes()", "self.on_vote_reply(sender, message)"]),
        ("self.voted_for in (None, candidate)", "True", []),  # the callers have broken no rule
    ],
)
def test_failure_names_the_callers(line, replacement, callers, tmp_path):
    failure = failure_of(SOLUTION.read_text().replace(line, replacement), tmp_path)
    assert [caller.partition(": ")[2] for caller in failure["callers"]] == callers


@pytest.mark.slow
@pytest.mark.parametrize(
    ("line", "replacement", "problem"),
    [
        (
            "ELECTION_TIMEOUT_S = (0.25, 0.5)",
            "ELECTION_TIMEOUT_S = (250, 500)",
            "node.set_timer takes seconds",
        ),
        ('self.append_as_leader(b"")', "self.append_as_leader(None)", "is None; expected bytes"),
        ("self.log = log", "self.log = log[1:] or [Entry(1, 0)]", "contains entries 1 to 1; expected 0 to 0"),
        ("self.log = log or ", "self.log = ", "Keep the log passed to __init__"),
        (
            "tuple(self.log[start:])",
            "[each.command for each in self.log[start:]]",
            "expected entries to contain Entry objects, found b",
        ),
        (
            "            self.start_election()\n",
            "            self.node.set_timer(0.01)\n",
            "does not start an election within",
        ),
        (
            "            self.start_election()\n",
            "            if self.current_term < 5:\n                self.start_election()\n",
            "does not start a second election",
        ),
        (
            "            self.send_to_all()\n        else",
            "            import threading\n            thread = threading.Thread(target=self.send_to_all)\n"
            "            thread.start()\n            thread.join()\n        else",
            "calls the node from another thread",
        ),
    ],
)
def test_typical_errors_of_beginners_are_explained(line, replacement, problem, tmp_path):
    source = SOLUTION.read_text()
    assert line in source
    assert problem in failure_of(source.replace(line, replacement, 1), tmp_path)["problem"]


@pytest.mark.parametrize(
    ("name", "text", "problem"),
    [
        ("divides", "def check():\n    1 / 0\n", "ZeroDivisionError.*divides.py, line 2"),
        ("damaged", "def (", "SyntaxError.*damaged.py, line 1"),
    ],
)
def test_mistake_in_a_second_file_is_found(name, text, problem, tmp_path):
    (tmp_path / f"{name}.py").write_text(text)
    source = SOLUTION.read_text().replace("self.voted_for = candidate", f"__import__('{name}').check()")
    (tmp_path / "two_files.py").write_text(source)
    result = results_of(tmp_path / "two_files.py", LESSONS[0])[-1]
    assert re.search(problem, result.failure.problem)
    assert "check()" in result.failure.code


@pytest.mark.nightly
def test_entry_at_the_start_of_a_term_can_have_any_command(tmp_path):
    file = tmp_path / "noop.py"
    file.write_text(SOLUTION.read_text().replace('self.append_as_leader(b"")', 'self.append_as_leader(b"noop")'))
    assert [each.scenario for lesson in LESSONS[:5] for each in results_of(file, lesson) if each.failure] == []


def test_failed_cluster_gets_a_page(tmp_path):
    file = tmp_path / "rare_heartbeats.py"
    file.write_text(SOLUTION.read_text().replace("HEARTBEAT_S = 0.075", "HEARTBEAT_S = 0.6"))
    failure = results_of(file, LESSONS[0], runs=tmp_path)[-1].failure
    assert failure is not None
    assert failure.page == str(tmp_path / "InitialElection" / "report.html")
    assert "The rule checked by InitialElection" in Path(failure.page).read_text(encoding="utf-8")


def test_page_of_an_exception_accuses_of_no_rule(tmp_path):
    file = tmp_path / "raises.py"
    file.write_text(SOLUTION.read_text().replace("self.respond_to_reads()", "1 / 0"))
    result = results_of(file, LESSONS[0], runs=tmp_path)[-1]
    page = Path(result.failure.page).read_text(encoding="utf-8")
    assert f"The scenario {result.scenario}: failed." in page
    assert "The rule checked by" not in page


def test_exception_in_a_cluster_names_the_message(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    failure = failure_of(SOLUTION.read_text().replace("self.respond_to_reads()", "1 / 0"), tmp_path)
    assert " (leader, term 1) receives AppendReply(term=1, " in failure["events"][-1]


@pytest.mark.slow
def test_endless_call_is_ended_on_the_real_clock(tmp_path):
    def stall_of(failure):
        """The limit in real time comes first only if the class got less than a fifth of a core."""
        return failure["problem"] if f"within {RESPONSE_S_MAX:g} s" in failure["problem"] else ""

    endless = SOLUTION.read_text().replace("self.voted_for = candidate", "while True: pass")
    failure = without_stall(lambda _: failure_in_child(endless, tmp_path), stall_of)
    assert failure["problem"].endswith(OUT_OF_CPU_TIME)
    assert failure["code"] == "while True: pass"


def test_endless_built_in_function_names_the_line(tmp_path):
    loop = "sum(iter(int, 1))"
    line = "            self.voted_for = candidate\n"
    failure = failure_in_child(SOLUTION.read_text().replace(line, without_wait(loop, 12)), tmp_path)
    assert failure["problem"].endswith(OUT_OF_CPU_TIME)
    assert failure["code"] == loop


def test_endless_import_is_reported(tmp_path):
    failure = failure_in_child(without_wait("while True: pass"), tmp_path)
    assert failure["problem"].endswith("did not return within 5 s. Look for an infinite loop.")
    assert failure["line"] == 2


@pytest.mark.parametrize(
    "loop", ["while 1:\n try: sum(range(9))\n except: pass", "try:\n while 1: sum(range(9))\nexcept: pass"]
)
def test_caught_endless_loop_is_reported(loop, tmp_path):
    """A bare `except` catches the exception that ends other loops."""
    line = "            self.voted_for = candidate\n"
    failure = failure_in_child(SOLUTION.read_text().replace(line, without_wait(loop, 12) + line), tmp_path)
    assert failure["problem"].endswith(OUT_OF_CPU_TIME)
    assert failure["code"] in loop
    assert "n2 sends RequestVote" in failure["events"][1]


@pytest.mark.slow
def test_entries_can_be_a_list(tmp_path):
    file = tmp_path / "list.py"
    file.write_text(SOLUTION.read_text().replace("tuple(self.log[start:])", "self.log[start:]"))
    assert results_of(file, LESSONS[1])[-1].failure is None


def test_class_can_call_the_node_in_its_constructor(tmp_path):
    file = tmp_path / "saves.py"
    last_line = "        self.restart_election_timer()\n\n    # -- rules"
    calls = "        self.node.save()\n        self.node.send(peers[0], VoteReply(current_term, False))\n"
    assert last_line in SOLUTION.read_text()
    file.write_text(SOLUTION.read_text().replace(last_line, calls + last_line))
    assert results_of(file, LESSONS[2])[-1].failure is None


@pytest.mark.slow
def test_output_has_the_language_of_the_user():
    spanish = {"LANG": "es_ES.UTF-8", "LC_ALL": None, "LC_MESSAGES": None, "LANGUAGE": None}
    result = CliRunner().invoke(grade, [template.__file__, "--only", "OlderTerm"], env=spanish)
    output = result.output.replace(template.__file__, "my_raft.py")
    assert output.startswith(
        "\nLección 1: Elección del líder\n  FALLA   OlderTerm\n\n  Regla      Reglas para los servidores"
    )
    assert "Problema n1 recibe RequestVote como seguidor en el mandato 9: n1 no llama a" in " ".join(output.split())
    as_json = CliRunner().invoke(grade, [template.__file__, "--only", "OlderTerm", "--json"], env=spanish)
    assert json.loads(as_json.output)["lessons"][0]["title"] == "Leader election"


@pytest.mark.slow
def test_output_of_the_class_is_no_json(tmp_path):
    file = tmp_path / "prints.py"
    file.write_text(f"{SOLUTION.read_text()}\nprint('hello')\n")
    command = [sys.executable, "-m", "raftlab", "grade", str(file), "--only", "StartElection", "--json"]
    result = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=True)
    assert json.loads(result.stdout)["points"] == 1
    assert result.stderr == "hello\n"


@pytest.mark.slow
def test_result_has_the_last_lines_that_the_class_prints(tmp_path):
    file = tmp_path / "prints.py"
    line = "            self.voted_for = candidate\n"
    file.write_text(
        SOLUTION.read_text().replace(line, f"{line}            print('votes for', candidate, '\\n' * 20)\n")
    )
    one_vote = results_of(file, LESSONS[0])[2]
    assert one_vote.scenario == "OneVote"
    assert one_vote.printed[0] == "…"
    assert len(one_vote.printed) == PRINTED_LINES_MAX + 1


def test_printing_costs_no_points(tmp_path):
    file = tmp_path / "prints.py"
    line = "            self.voted_for = candidate\n"
    prints = "import sys; print('\\ud800'); sys.stdout.buffer.write(b'raw'); print('vote\\n' * 10**6)"
    file.write_text(SOLUTION.read_text().replace(line, f"{line}            {prints}\n"))
    (scenario,) = LESSONS[0].scenarios(only="NewerTerm")

    with in_child(file) as examine_in_child:
        result = examine_in_child(LESSONS[0], scenario)

    assert result.failure is None
    assert "n1: vote" in result.printed


@pytest.mark.parametrize(
    ("code", "problem"),
    [
        ("1 / 0", "ZeroDivisionError"),
        ("self.node.send(1, request)", "expected a server name, found 1"),
        ("exit()", "raised SystemExit"),
        ("import os; os._exit(0)", "raised SystemExit: 0"),
        ("import os; os.abort()", "crashed its process: Fatal Python error: Aborted"),
    ],
)
def test_failure_in_a_process_names_the_line(code, problem, tmp_path):
    failure = failure_in_child(SOLUTION.read_text().replace("self.voted_for = candidate", code), tmp_path)

    assert problem in failure["problem"]
    assert code in " ".join([failure["code"], *failure["callers"]])
