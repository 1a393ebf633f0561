"""A Java server in a JVM that earlier servers have used behaves as it would in a new one."""

import contextlib
from pathlib import Path

import pytest

from raftlab.learning.lessons.child import in_child
from raftlab.learning.lessons.grade import LESSONS
from raftlab.learning.runtime import processes
from raftlab.learning.runtime.languages import TEMPLATES, built, reusable_launcher
from raftlab.learning.runtime.processes import ProgramHost
from tests.raftlab.learning.rafts.solutions import whole_raft
from tests.raftlab.learning.runtime.reused_processes import outcomes, replaced, start, without_reuse

pytestmark = [pytest.mark.slow, pytest.mark.java]

TEMPLATE = (TEMPLATES / "my_raft.java").read_text(encoding="utf-8")
# The server does what each command says.
OBEDIENT = """
    static int commands;
    static final ThreadLocal<Integer> COMMANDS = ThreadLocal.withInitial(() -> 0);
    static final List<byte[]> KEPT = new ArrayList<>();
    static { System.err.println("loaded"); }

    boolean onCommand(Object command) {
        COMMANDS.set(COMMANDS.get() + 1);
        System.out.println(++commands + " " + COMMANDS.get() + " " + Thread.activeCount());
        switch ((String) command) {
            case "thread ID" -> currentTerm = (int) Thread.currentThread().getId();
            case "hash" -> System.out.println(hashCode());
            case "exit" -> System.exit(7);
            case "throw" -> throw new IllegalStateException("outer", new Error("inner"));
            case "cast" -> System.out.println((Entry) command);
            case "close" -> System.err.close();
            case "fill" -> { for (int i = 0; i < 300; i++) KEPT.add(new byte[1 << 20]); }
            case "hang" -> { while (true) { } }
            case "thread" -> {
                Thread thread = new Thread(() -> { while (true) java.util.concurrent.locks.LockSupport.park(); });
                thread.setDaemon(true);
                thread.start();
            }
            default -> { }
        }
"""
STATIC_DISK = """
    static final Map<String, MyRaft> DISK = new LinkedHashMap<>();

    void start() {
        MyRaft saved = DISK.get(me);
        if (saved != null) {
            currentTerm = saved.currentTerm;
            votedFor = saved.votedFor;
            saved.log.stream().skip(1).forEach(this::append);
        }
"""


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)  # the programs are built there


def write(text):
    Path("my_raft.java").write_text(text, encoding="utf-8")
    return Path("my_raft.java")


@pytest.fixture(scope="module")
def obedient(tmp_path_factory):
    with contextlib.chdir(tmp_path_factory.mktemp("obedient")):
        return built(write(replaced(TEMPLATE, "    boolean onCommand(Object command) {\n", OBEDIENT)))


def thread_id(server):
    """It grows with each server that a JVM runs, and is thus the only trace of the earlier ones."""
    return server.ask({"type": "command", "command": "thread ID"}).current_term


def test_only_an_ended_server_passes_on_its_jvm(obedient):
    with contextlib.closing(ProgramHost(obedient, is_class=False)) as host:
        first = start(host)
        first_id = thread_id(first)
        second = start(host)
        assert thread_id(second) < first_id  # the host's own first server has used the first JVM

        del first
        assert thread_id(start(host)) > first_id


def test_static_fields_and_threads_end_with_their_server(obedient):
    assert outcomes(obedient, "count", "thread", "count") == "loaded\n1 1 1\n" * 3


def test_each_server_gets_the_same_identity_hash_codes(obedient):
    """They can decide the order in a hash table, so a run would otherwise depend on the earlier ones."""
    assert outcomes(obedient, "hash", "hash") == outcomes(obedient, "hash") * 2


@pytest.mark.parametrize(
    "commands",
    [("throw", "cast", "exit"), pytest.param(("fill", "fill", "close", "hang"), marks=pytest.mark.nightly)],
    ids=" ".join,
)
def test_errors_and_output_are_those_of_a_new_jvm(obedient, commands, monkeypatch):
    if "hang" in commands:
        monkeypatch.setattr(processes, "RESPONSE_S_MAX", 5.0)
    with without_reuse(obedient):
        expected = outcomes(obedient, *commands, "count")

    assert outcomes(obedient, *commands, "count") == expected


@pytest.mark.nightly
def test_server_that_ignores_the_end_of_its_events_is_replaced():
    text = replaced(TEMPLATE, "    boolean onCommand(Object command) {\n", OBEDIENT)
    endless = replaced(text, "output.flush();\n        }", "output.flush();\n        }\n        while (true) { }")

    assert outcomes(built(write(endless)), "count", "count") == "loaded\n1 1 1\n" * 2


@pytest.mark.nightly
@pytest.mark.parametrize(
    "member",
    [
        'void save(int term) { System.setProperty("term", "" + term); }',
        "void translate() { java.util.Locale.setDefault(java.util.Locale.GERMANY); }",
        "void atExit(Thread thread) { Runtime.getRuntime().addShutdownHook(thread); }",
        "Object output = new java.io.FileOutputStream(java.io.FileDescriptor.out);",
        "class Peer { } Map<Peer, Integer> nextIndex;",
        "class Peer { } void visit() { var seen = new java.util.HashSet<Peer>(); seen.clear(); }",
    ],
)
def test_program_that_could_notice_gets_new_jvms(member):
    program = built(write(replaced(TEMPLATE, "    int commitIndex;\n", f"    int commitIndex;\n{member}\n")))

    assert not reusable_launcher(program).exists()


def with_static_disk():
    """A Raft that saves to a static field instead of its disk."""
    text = replaced(whole_raft(".java"), 'act(Json.map("type", "save"));', "DISK.put(me, this);")
    return replaced(text, "    void start() {\n", STATIC_DISK)


@pytest.mark.nightly
def test_static_field_is_no_disk():
    file = write(with_static_disk())

    def failures():
        with in_child(file) as examine:
            return [examine(LESSONS[2], scenario).failure for scenario in LESSONS[2].scenarios()]

    with without_reuse(built(file)):
        expected = failures()

    assert any(expected)
    assert failures() == expected
