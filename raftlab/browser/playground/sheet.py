"""Write questions as Markdown: a sheet for the student, and one with the answers for the teacher."""

from collections.abc import Callable, Sequence
from functools import partial

from raftlab.base.texts import Text, translate
from raftlab.browser.playground.code_line import CodeLine
from raftlab.browser.playground.run import QuestionRun
from raftlab.browser.playground.situations import QuizQuestion
from raftlab.experiments.show import table

COLUMNS = Text("server | state | term | voted for | committed up to | log")
INTRODUCTION = Text(
    "Five servers ran your Raft, and each table shows them at one moment. In a log, `2:w3` is the command w3 from term "
    "2, and `2:-` is a no-op entry. All running servers can reach each other unless the question says otherwise. "
    "Answer each question and explain your reasoning."
)

Say = Callable[[str], str]  # translates into the reader's language


def sheet(questions: Sequence[tuple[QuizQuestion, list[str]]], file: str, language: str, *, answers: bool) -> str:
    """One student's sheet, with or without the answers."""
    say = partial(translate, language=language)
    parts = [f"# {say(Text(t'Questions about {file}'))}"]
    found = Text("Answers for the teacher. The simulator found each answer by continuing the run.")
    parts.append(say(found if answers else INTRODUCTION))
    for number, (question, answer) in enumerate(questions, 1):
        parts.append(f"## {say(Text(t'Question {number}'))}")
        if not isinstance(question, CodeLine):
            servers = question.run.cluster.world.servers
            parts.append(table(say(COLUMNS).split(" | "), [_row(question.run, name, say) for name in servers]))
            if links := _cut_links(question.run):
                parts.append(say(Text(t"These servers cannot reach each other: {', '.join(links)}.")))
        parts.append(say(Text(question.ask, **question.parts)))
        if answers:
            parts.append(f"**{say(Text('Answer'))}:** {_answer(question, answer, say)}")
            parts.append(f"**{say(Text('Why'))}:** {say(Text(question.why, **question.parts))}")
    return "\n\n".join(parts) + "\n"


def _answer(question: QuizQuestion, answer: list[str], say: Say) -> str:
    if isinstance(question, CodeLine):
        line, *callers = answer
        return ", ".join([f"`{line}`", *(say(Text("called by line {line}", line=f"`{caller}`")) for caller in callers)])
    return ", ".join(map(say, answer)) or say(Text("none"))


def _row(run: QuestionRun, name: str, say: Say) -> list[str]:
    server = run.server(name)
    status, log = server.core.status(), server.core.log
    entries = " ".join(
        f"{entry.term}:{run.cluster.text(entry) or '-'}" for entry in log.entries(log.first_index, log.last_index)
    )
    state = say(status.role.value if server.up else Text("failed"))
    return [
        name,
        state,
        str(status.term),
        status.voted_for,
        str(status.commit_index) if server.up else "",
        f"`{entries}`",
    ]


def _cut_links(run: QuestionRun) -> list[str]:
    """The pairs of running servers that cannot reach each other."""
    running = run.running()
    return [
        f"{sender}-{other}"
        for sender, other in sorted(run.cluster.cut_links())
        if sender in running and other in running
    ]
