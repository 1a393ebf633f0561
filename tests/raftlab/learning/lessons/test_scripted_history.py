"""A script plays only histories that a correct cluster can produce. Otherwise, it could accuse a correct Raft."""

import contextlib

import pytest

from raft_zmq.core.messages import InstallSnapshot
from raftlab.learning import AppendReply, Entry, RequestVote, VoteReply
from raftlab.learning.lessons import lab
from raftlab.learning.lessons.grade import LESSONS
from raftlab.learning.lessons.solo import ME, ScriptError, Solo, append
from raftlab.learning.runtime import translate
from raftlab.learning.runtime.kinds import as_program
from raftlab.learning.runtime.load import load
from tests.raftlab.learning.lessons.scripted_history import History
from tests.raftlab.learning.rafts.generated_designs import write

ALL_LESSONS = {"HAS_READS": True, "HAS_SNAPSHOTS": True, "CHANGES_MEMBERS": True}
LESSON_SCRIPTS = {
    **{each.name: (lesson, each.run) for lesson in LESSONS for each in lesson.scenarios() if not each.seed},
    **{f"Attempts{lesson.number}": (lesson, lesson.probe().run) for lesson in LESSONS},
}


class RecordedSolo(Solo):
    def start(self, *terms, **state):
        super().start(*terms, **state)
        self.history = History([ME, *self.raft.peers], self.raft.current_term)
        self.started.append(self)
        self._is_installing = False
        self._record_state()
        if index := self.raft.log[0].index:
            self.history.commits(self.raft.log[0].term, dict(enumerate(terms[:index], 1)))

    def install(self, last):
        self._is_installing = True
        super().install(last)
        self._is_installing = False

    def _handle(self, event, method, *arguments):
        match method, arguments:
            case "on_message", (sender, message):
                self.history.n1_receives(sender, translate.outgoing(message, None, transfer=False))
            case "on_snapshot", (last,) if self._is_installing:
                place = {"last_index": last.index, "last_term": last.term, "membership": b"", "offset": 0}
                self.history.n1_receives(self._sender, InstallSnapshot(term=self.raft.current_term, **place))
            case "on_snapshot", (last,):
                self.history.n1_compacts(last.index)

        result = super()._handle(event, method, *arguments)
        self._record_state()
        return result

    def _record_state(self):
        raft = self.raft
        log = {entry.index: entry.term for entry in raft.log}
        is_leader = raft.role == "leader"
        self.history.n1_is(raft.current_term, raft.voted_for, log, is_leader=is_leader, commit_index=raft.commit_index)


class NoScriptError(Exception):
    """The rest of the scenario runs a real cluster."""


class ScriptsOnly(lab.Lab):
    def cluster(self, *_arguments, **_options):
        raise NoScriptError


@pytest.fixture
def servers(monkeypatch):
    """Each server that a script starts, with its history."""
    started = []
    monkeypatch.setattr(lab, "Solo", type("Solo", (RecordedSolo,), {"started": started}))
    return started


@pytest.fixture(scope="module", params=[False, True], ids=["without a no-op", "with a no-op"])
def raft(request, tmp_path_factory):
    """What a script sends depends on the server's log."""
    return as_program(load(write({"NO_OP": request.param, **ALL_LESSONS}, tmp_path_factory.mktemp("design"))))


def impossible_histories(servers):
    """Each problem, with the events of the first server that had it."""
    found = {}
    for server in servers:
        for problem in server.history.problems():
            found.setdefault(problem, [str(event) for event in server.events])
    return found


def play(raft, lesson, script):
    fixtures = ScriptsOnly(raft, lesson.number, lesson.probe())
    with contextlib.suppress(NoScriptError):
        script(fixtures)
    fixtures.close()


@pytest.mark.slow
def test_scripts_of_the_lessons_are_possible(raft, servers):
    found = {}
    for name, (lesson, script) in LESSON_SCRIPTS.items():
        play(raft, lesson, script)
        found[name] = impossible_histories(servers)
        servers.clear()

    assert {name: problems for name, problems in found.items() if problems} == {}


IMPOSSIBLE = {
    "two leaders": [("n2", append(2, (0, 0))), ("n3", append(2, (0, 0)))],
    "modified its log": [("n2", append(2, (0, 0), 1)), ("n2", append(2, (0, 0), 2))],
    "after an entry from term": [("n2", append(2, (0, 0), 3))],
    "without committed entry": [("n2", append(2, (0, 0), 2, commit=1)), ("n3", append(3, (0, 0), 3))],
    "and again for": [("n2", VoteReply(2, True)), ("n2", RequestVote(2, 0, 0))],
    "with 1 of 3 votes": [("n2", append(2, (0, 0), 2)), ("n3", RequestVote(2, 0, 0))],
    "before the election": [("n2", RequestVote(2, 1, 2))],
    "two different logs": [("n2", RequestVote(2, 0, 0)), ("n2", RequestVote(2, 1, 1))],
}


@pytest.mark.parametrize("problem", IMPOSSIBLE)
def test_impossible_messages_are_found(problem, raft, servers):
    server = ScriptsOnly(raft, 1, LESSONS[0].probe()).server()
    for sender, message in IMPOSSIBLE[problem]:
        server.receive(sender, message)

    assert problem in " ".join(impossible_histories(servers))


def test_snapshot_that_contradicts_the_log_of_its_leader_is_found(raft, servers):
    server = ScriptsOnly(raft, 1, LESSONS[0].probe()).server()
    server.receive("n2", append(3, (0, 0), 1, 1))
    server.install(Entry(2, 3, server.raft.log[0].command))

    assert "modified its log" in " ".join(impossible_histories(servers))


def test_script_cannot_acknowledge_an_entry_that_was_never_sent(raft):
    server = ScriptsOnly(raft, 2, LESSONS[1].probe()).server().lead()
    unsent = server.raft.log[-1].index + 1

    with pytest.raises(ScriptError, match="never sent"):
        server.receive("n2", AppendReply(server.raft.current_term, True, unsent))
