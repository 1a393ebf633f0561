"""A question about the code itself: which line made a particular decision in a run."""

from pathlib import Path
from typing import Any

from raft_zmq.core.interface import Role
from raftlab.browser.playground.run import AGREEMENT_S, QuestionRun
from raftlab.browser.playground.situations import QuizQuestion

QUESTIONS = {  # by class attribute: the question, and the rule behind its answer
    "role": (
        "Which line of your file made {server} the leader?",
        "A candidate that receives votes from a majority becomes the leader (§5.2).",
    ),
    "voted_for": (
        "{server} has voted for {leader}. Which line of your file stored this vote?",
        "A server records its vote, and votes only once per term (§5.2).",
    ),
    "commit_index": (
        "Which line of your file last advanced {server}'s commit index?",
        "The leader advances its commit index when a majority has stored an entry from its own term (§5.4.2). "
        "Followers learn the new index from the next message.",
    ),
}


class CodeLine(QuizQuestion):
    """Asks which line of the code made a decision.

    A new leader has been elected and has committed a command. The servers run the class in `file`.
    """

    def __init__(self, run: QuestionRun, file: Path) -> None:
        super().__init__(run)
        self.file = file

    def prepare(self) -> None:
        """Choose one of the decisions."""
        run = self.run
        run.kill([run.elect()])
        leader = run.elect()
        run.write(leader)
        run.wait(AGREEMENT_S)
        self.attribute = run.choose(*QUESTIONS)
        self.ask, self.why = QUESTIONS[self.attribute]
        server = leader
        if self.attribute == "voted_for":
            server = next(name for name in run.running() if self._follows(name, leader))
        self.parts = {"server": server, "leader": leader}

    def _follows(self, name: str, leader: str) -> bool:
        status = self.run.server(name).core.status()
        return status.role is Role.FOLLOWER and status.voted_for == leader

    def answer(self) -> list[str]:
        """The line, followed by its callers."""
        core: Any = self.run.server(self.parts["server"]).core
        source = self.file.read_text(encoding="utf-8", errors="replace").splitlines()
        return [f"{number}: {source[number - 1].strip()}" for number in core.raft.lines[self.attribute]]
