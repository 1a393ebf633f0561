"""Questions about a run of somebody's own Raft: what happens next must agree with the answers."""

import pytest
from click.testing import CliRunner

from raftlab.base.texts import LANGUAGES, translate
from raftlab.browser.playground.code_line import CodeLine
from raftlab.browser.playground.moment import Moment
from raftlab.browser.playground.questions import draw
from raftlab.browser.playground.run import QuestionRun
from raftlab.browser.playground.situations import IsCommitted, MayBeLost, QuizQuestion, TwoLogs, WhoCanWin, WhoVotes
from raftlab.cli import raftlab
from tests.raftlab.learning.rafts.designs import ONE_ENTRY, ONLY_HEARTBEATS
from tests.raftlab.learning.rafts.mistakes import SOLUTION
from tests.support.sampling import sample, sweep

# Correct Rafts with other times, and other ways to write a rule
VARIANTS: dict[str, tuple[tuple[str, str], ...]] = {
    "as_it_is": (),
    "slow": (("(0.25, 0.5)", "(0.4, 0.8)"), ("HEARTBEAT_S = 0.075", "HEARTBEAT_S = 0.1"), *ONLY_HEARTBEATS),
    "hasty": (("(0.25, 0.5)", "(0.3, 0.4)"), ("HEARTBEAT_S = 0.075", "HEARTBEAT_S = 0.04"), *ONE_ENTRY),
    "only_figure_2": (("def on_read(", "def unused_on_read("), ("def on_snapshot(", "def unused_on_snapshot(")),
}


def text_of(variant: str) -> str:
    source = SOLUTION.read_text()
    for old, new in VARIANTS[variant]:
        assert old in source, old
        source = source.replace(old, new)
    return source


def expected(question: QuizQuestion) -> set[str]:
    """The answer by the rules of the paper, without trying."""
    run, parts = question.run, question.parts
    winners = [name for name in run.running() if Moment(run.cluster.world, ()).may_win(run.server(name))]
    match question:
        case WhoCanWin():
            return set(winners)
        case WhoVotes():
            own = end_of_log(run, parts["candidate"])
            return {name for name in run.running() if end_of_log(run, name) <= own}
        case IsCommitted():
            cut_off = [link for link in run.cluster.cut_links() if parts["leader"] in link]
            return {"yes" if len(run.running()) - len(cut_off) > len(run.running()) / 2 else "no"}
        case TwoLogs():
            return set(run.commands(run.leader()))
        case MayBeLost():
            return set(run.commands(parts["failed"])) - set.intersection(*(set(run.commands(name)) for name in winners))
    raise AssertionError(question)


def end_of_log(run: QuestionRun, name: str) -> tuple[int, int]:
    log = run.server(name).core.log
    return log.last_term, log.last_index


@pytest.mark.slow
@pytest.mark.parametrize("variant", sweep(VARIANTS, "as_it_is"))
def test_answers_follow_from_the_rules(variant, tmp_path):
    file = tmp_path / f"{variant}.py"
    file.write_text(text_of(variant))
    drawn = [question for seed in range(2) for question in draw(file, seed)]
    assert len(drawn) == 10
    for question in drawn:
        answer = question.answer()
        if not isinstance(question, CodeLine):
            assert set(answer) == expected(question), (type(question), question.parts)
            continue
        number, _, code = answer[0].partition(": ")
        assert file.read_text().splitlines()[int(number) - 1].strip() == code
        assert code.startswith(f"self.{question.attribute} = ")


@pytest.mark.parametrize("language", sample(LANGUAGES))
def test_two_sheets(language, tmp_path):
    file = tmp_path / "my_raft.py"
    file.write_text(SOLUTION.read_text())
    done = [CliRunner().invoke(raftlab, ["questions", str(file), f"--language={language}"]) for _ in range(2)]
    assert [each.exit_code for each in done] == [0, 0], done[0].output
    student, teacher = (file.with_name(f"my_raft-{name}.md").read_text() for name in ("questions", "answers"))
    assert student.count("\n## ") == teacher.count("\n## ") == 5
    answer = f"**{translate('Answer', language)}:**"
    assert teacher.count(answer) == 5
    assert answer not in student


@pytest.mark.parametrize("role", ["follower", "leader"])  # at the start, and during the run
def test_a_raft_that_does_not_work_gets_no_questions(tmp_path, role):
    file = tmp_path / "broken.py"
    file.write_text(SOLUTION.read_text().replace(f'self.role = "{role}"', "self.role = self.nothing"))
    done = CliRunner().invoke(raftlab, ["questions", str(file)])
    assert done.exit_code == 1
    assert str(done.exception).startswith(f"{file}, line ")
    assert "AttributeError" in str(done.exception)
    assert "raftlab grade" in str(done.exception)


def test_each_server_has_its_own_class_attributes(tmp_path):
    """As in a grading. The file also imports a module from its folder."""
    (tmp_path / "first_role.py").write_text('ROLE = "follower"')
    file = tmp_path / "my_raft.py"
    check = "self.started.append(me)\n        assert self.started == [me]\n        self.role = first_role.ROLE"
    source = SOLUTION.read_text().replace('self.role = "follower"', check, 1)
    file.write_text(f"{source}\nimport first_role\nMyRaft.started = []\n")
    assert next(draw(file)).answer()


def test_own_answers_of_a_student_stay(tmp_path, monkeypatch):
    monkeypatch.setattr("raftlab.browser.playground.questions.draw", lambda *_: [])
    command = ["questions", str(tmp_path / "my_raft.py")]
    assert [CliRunner().invoke(raftlab, [*command, "--language", each]).exit_code for each in LANGUAGES] == [0, 0]
    own = (tmp_path / "my_raft-questions.md").read_bytes() + b"My answers"  # in a copy of the sheet
    (tmp_path / "my_raft-answers.md").write_bytes(own)
    assert "was not written by this command" in str(CliRunner().invoke(raftlab, command).exception)
    assert (tmp_path / "my_raft-answers.md").read_bytes() == own


@pytest.mark.parametrize("place", ["\n<!--", "-->\n"])
def test_answers_within_the_sheet_stay(tmp_path, monkeypatch, place):
    monkeypatch.setattr("raftlab.browser.playground.questions.draw", lambda *_: [])
    command, file = ["questions", str(tmp_path / "my_raft.py")], tmp_path / "my_raft-questions.md"
    assert CliRunner().invoke(raftlab, command).exit_code == 0
    empty = file.read_text()
    answered = empty.replace(place, f"n2 wins.{place}" if "<" in place else f"{place}n2 wins.")
    file.write_text(answered)
    assert "has been edited" in str(CliRunner().invoke(raftlab, command).exception)
    assert file.read_text() == answered
    file.write_text(empty.partition("\n<!--")[0])  # as version 0.2.0 wrote it
    assert CliRunner().invoke(raftlab, command).exit_code == 0
