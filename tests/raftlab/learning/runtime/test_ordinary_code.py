"""Ordinary code works in each language's template, and in the copies of older templates that students keep."""

import contextlib
import re
from pathlib import Path

import pytest
from click.testing import CliRunner

from raft_zmq.errors import SettingsError
from raftlab.cli.grade import grade
from raftlab.learning import Entry
from raftlab.learning.runtime.languages import TEMPLATES, built
from raftlab.learning.runtime.processes import ProgramHost
from raftlab.learning.runtime.program import ProgramError
from tests import ROOT
from tests.released import extract
from tests.support.sampling import sweep

pytestmark = pytest.mark.slow

MARKS = {  # Java and Rust compile for seconds; test_languages.py builds their templates for every commit
    "go": [pytest.mark.go],
    "java": [pytest.mark.java, pytest.mark.nightly],
    "rs": [pytest.mark.rust, pytest.mark.nightly],
    "ts": [pytest.mark.typescript],
}
ON_TIMER = re.compile(r"(onTimer\(\)|onTimer\(\): void|on_timer\(&mut self\)) \{")
START = {"type": "start", "me": "n1", "peers": ["n2"], "current_term": 0, "voted_for": "", "log": [Entry(0, 0)]}


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)  # the programs are built there


def current(language):
    return (TEMPLATES / f"my_raft.{language}").read_text(encoding="utf-8")


def released(language):
    return (extract("0.10.0-templates", Path()) / f"my_raft.{language}").read_text(encoding="utf-8")


def each_language(**code):
    cases = [pytest.param(language, text, marks=MARKS[language], id=language) for language, text in code.items()]
    return pytest.mark.parametrize(("language", "code"), cases)


def on_timer(language, code, template=current):
    """Return the response and the printed output of the template with this code in its timer handler."""
    source, count = ON_TIMER.subn(lambda found: f"{found[0]}\n{code}\n", template(language))
    assert count == 1
    if language == "go" and "fmt." in code:
        source = source.replace('"os"', '"os"\n"fmt"')
    file = Path(f"my_raft.{language}")
    file.write_text(source, encoding="utf-8")
    printed = []
    with contextlib.closing(ProgramHost(built(file), is_class=False)) as host:
        server = host.start_server(False, printed.append)
        server.ask(START)
        return server.ask({"type": "timer"}), "".join(printed)


@pytest.mark.parametrize("template", sweep([current, released], current))
@each_language(
    go="""r.append(Entry{Index: 1, Term: 1}); r.Peers = nil; fmt.Println(r.log[1])
        r.send("n2", Message{Type: "AppendEntries"})""",
    java="""append(new Entry(1, 1, null)); peers = null; votedFor = null; System.out.println(log.get(1));
        send("n2", new AppendEntries(0, 0, 0, List.of(), 0));""",
    rs="""self.append(Entry { index: 1, term: 1, command: Json::Null }); self.peers.clear(); println!("{{1}}");
        self.node.send("n2", Message::AppendEntries {
            term: 0, prev_log_index: 0, prev_log_term: 0, entries: vec![], leader_commit: 0 });""",
    ts="""this.append({ index: 1, term: 1, command: Buffer.from("") }); this.peers = []; this.voted_for = undefined;
        console.log(this.log[1]);
        this.send("n2", { type: "AppendEntries", term: 0, prev_log_index: 0, prev_log_term: 0, leader_commit: 0 });""",
)
def test_zero_values_and_printed_lines(language, code, template):
    response, printed = on_timer(language, code, template)
    assert (response.append, response.peers, response.voted_for) == ([Entry(1, 1)], [], "")
    assert response.actions[0].message.entries == ()
    assert "1" in printed


@each_language(
    go="""for term, index := range []int{1, 2, 2} { r.append(Entry{index, term, []byte("")}) }
        fmt.Print("no newline")""",
    java="""append(new Entry(1, 0, new byte[0])); append(new Entry(2, 1, "")); append(new Entry(2, 2, ""));
        send("n2", new AppendEntries(0, 0, 0, null, 0)); System.out.print("no newline");""",
    rs="""for (index, term) in [(1, 0), (2, 1), (2, 2)] { self.append(Entry { index, term, ..Default::default() }); }
        print!("{:?} {:?} no newline", self.log, Message::VoteReply { term: 1, vote_granted: true }.clone());""",
    ts="""[1, 2, 2].forEach((index, term) => this.append({ index, term, command: new Uint8Array() }));
        this.setTimer(this.random(1, 2)); console.log(JSON.stringify(this)); process.stdout.write("no newline");""",
)
def test_empty_bytes_a_replaced_entry_and_any_output(language, code):
    response, printed = on_timer(language, code)
    assert response.append == [Entry(1, 0), Entry(2, 2)]
    assert printed.endswith("no newline")


@each_language(
    go="""r.append(Entry{Index: 1, Term: 1}); r.send("n2", Message{Type: "AppendEntries", Entries: r.log[1:]})
        r.append(Entry{Index: 1, Term: 2})""",
    ts="""const entries = [{ index: 1, term: 1 }];
        this.send("n2", { type: "AppendEntries", term: 0, prev_log_index: 0, prev_log_term: 0, leader_commit: 0,
            entries });
        entries.pop();""",
)
def test_sent_message_does_not_change_afterwards(language, code):
    response, _ = on_timer(language, code)
    assert response.actions[0].message.entries == (Entry(1, 1),)


@each_language(
    go="fmt.Print(r.log[0].Command == nil)",
    java="System.out.print(log.get(0).equals(new Entry(0, 0, null)));",
    rs='print!("{}", self.log[0] == Entry::default());',
    ts="console.log(this.log[0].command === null);",
)
def test_no_op_comes_back_as_the_guide_writes_it(language, code):
    _, printed = on_timer(language, code)
    assert printed.strip() == "true"


@each_language(java="System.out.print(votedFor);", ts="console.log(this.voted_for);")
def test_vote_that_is_declared_null_starts_as_null(language, code):
    _, printed = on_timer(language, code, lambda name: re.sub(r'(voted_?[fF]or) = "";', r"\1 = null;", current(name)))
    assert printed.strip() == "null"


@pytest.mark.nightly
@pytest.mark.java
def test_java_with_an_inner_class_an_enum_and_a_set():
    def template(language):
        role = "enum Role { FOLLOWER }\n    class Read {}\n    Role role = Role.FOLLOWER;"
        text = current(language).replace('String role = "follower";', role)
        return text.replace("List<String> peers;", "java.util.Collection<String> peers;")

    response, _ = on_timer("java", 'peers = java.util.Set.of("n3");', template)
    assert (response.role, response.peers) == ("FOLLOWER", ["n3"])


@each_language(
    go='var votes map[string]bool; votes["n1"] = true',
    java="log.get(7);",
    rs="self.current_term = self.log[7].term;",
    ts="enum Role { Leader }; this.log[7].term;",  # an enum needs a transformation
)
def test_crash_is_reported_with_its_cause_and_line(language, code):
    with pytest.raises(ProgramError, match=r"nil map|out of bounds|of undefined") as raised:
        on_timer(language, code)
    line = Path(f"my_raft.{language}").read_text(encoding="utf-8").splitlines().index(code) + 1
    assert f"crashed at my_raft.{language}:{line}:" in str(raised.value)


@each_language(
    go='go r.send("n2", Message{Type: "RequestVote"})',
    java='new Thread(() -> send("n2", new RequestVote(1, 0, 0))).start();',
    ts="Promise.resolve().then(() => this.save());",
)
def test_concurrent_call_is_refused(language, code):
    with pytest.raises(ProgramError, match="send does not block"):
        on_timer(language, code)


@pytest.mark.nightly
@pytest.mark.java
def test_parallel_stream_is_no_concurrent_call():
    _, printed = on_timer("java", "System.out.print(List.of(1, 2, 3).parallelStream().filter(n -> n > 1).count());")
    assert printed.strip() == "2"


@pytest.mark.go
@pytest.mark.parametrize(
    ("code", "template", "problem"),
    [
        ('r.append(Entry{1, 1, []byte("no-op")})', current, "for a no-op, leave Command nil"),
        ("r.append(Entry{Term: 1})", current, "Index must be"),
        ("r.setTimer(1 / r.drawn)", current, r"unsupported value: \+Inf"),
        ('r.append(Entry{1, 1, []byte("")})', released, "encode.*no-op"),
    ],
)
def test_unusable_value_in_go_is_explained(code, template, problem):
    with pytest.raises(ProgramError, match=problem):
        on_timer("go", code, template)


@pytest.mark.go
def test_uppercase_extension_is_named_as_the_cause():
    Path("my_raft.GO").write_text(current("go"), encoding="utf-8")
    with pytest.raises(SettingsError, match=r"Rename the file to my_raft\.go"):
        built(Path("my_raft.GO"))


@pytest.mark.typescript
@pytest.mark.parametrize(
    ("code", "cause"),
    [
        ("this.commit_index += this.typo;", "commit_index is NaN"),
        ("let = = 1;", r"my_raft\.ts:\d+"),
        ("Buffer.from(undefined);", "crashed at .*TypeError"),
        ('console.log("Error: stale"); throw 1;', "exit code was 1"),
    ],
)
def test_typo_in_typescript_is_located(code, cause):
    with pytest.raises((ProgramError, SettingsError), match=cause):
        on_timer("ts", code)


@pytest.mark.java
def test_compiler_error_names_the_students_file():
    Path("my_raft.java").write_text("public class MyRaft { int term }", encoding="utf-8")
    with pytest.raises(SettingsError, match=r"my_raft\.java:1: error"):
        built(Path("my_raft.java"))


@pytest.mark.go
@pytest.mark.parametrize(
    ("field", "scenario", "advice"),
    [
        ("handles", "ConfirmLeadership", '"read" in the field "handles"'),
        ("handles", "Compact", '"snapshot" in the field "handles"'),
        ("append", "AppendCommand", "the template's append"),
    ],
)
def test_work_that_the_response_omits_is_explained(field, scenario, advice):
    source = (ROOT / "examples" / "my_raft.go").read_text(encoding="utf-8")
    Path("my_raft.go").write_text(source.replace(f'json:"{field}', 'json:"unused'), encoding="utf-8")

    done = CliRunner().invoke(grade, ["my_raft.go", "--only", scenario])

    assert advice in " ".join(done.output.split())
