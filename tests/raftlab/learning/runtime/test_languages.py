"""The templates in other languages build, and can hold a whole Raft. `languages` has the code that a student adds."""

import os
import shutil
from pathlib import Path

import msgspec
import pytest

from raft_zmq.errors import SettingsError
from raftlab.learning.lessons.grade import LESSONS, examine
from raftlab.learning.runtime import languages
from raftlab.learning.runtime.languages import TEMPLATES
from raftlab.learning.runtime.load import load
from raftlab.learning.runtime.program import ProgramError
from tests.raftlab.learning.rafts.mistakes import results_of
from tests.raftlab.learning.rafts.solutions import whole_raft

SCENARIOS = ("BasicAgree", "FailAgree", "Backup")


GO, JAVA, RUST, TYPESCRIPT = (
    pytest.param(suffix, marks=getattr(pytest.mark, marker))
    for suffix, marker in ((".go", "go"), (".java", "java"), (".rs", "rust"), (".ts", "typescript"))
)


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)  # the programs are built there


@pytest.mark.parametrize("suffix", [GO, JAVA, RUST, TYPESCRIPT])
def test_template_builds_and_gets_the_first_explanation(suffix):
    source = Path(shutil.copy(TEMPLATES / f"my_raft{suffix}", f"my_raft{suffix}"))
    (result,) = results_of(source, LESSONS[0])
    assert result.failure.problem == "current_term is 3; expected 5, because the message has term 5."


@pytest.mark.parametrize("suffix", [JAVA, RUST, TYPESCRIPT])
@pytest.mark.nightly
def test_template_can_hold_a_whole_raft(suffix):
    Path(f"my_raft{suffix}").write_text(whole_raft(suffix), encoding="utf-8")
    new_raft = load(Path(f"my_raft{suffix}"))
    for scenario in LESSONS[1].scenarios():
        if scenario.name in SCENARIOS:  # each of the others starts many processes
            result = examine(new_raft, LESSONS[1], scenario)
            assert (result.failure, result.not_applicable) == (None, ""), scenario.name


@pytest.mark.java
@pytest.mark.nightly
def test_java_under_other_machines_and_locales(monkeypatch):
    """The heap of a large machine begins above the limit, and Windows saves the source with a byte-order mark."""
    monkeypatch.setenv("JAVA_TOOL_OPTIONS", "-XX:MaxRAM=128g")
    monkeypatch.setenv("LC_ALL", "C")
    text = (TEMPLATES / "my_raft.java").read_text(encoding="utf-8")
    text = f"package lab;  // cañón\n{text}".replace("\nclass MyRaft", "\npublic class MyRaft")
    file = Path("lab", "my raft (1).java")
    file.parent.mkdir()
    file.write_text(text, encoding="utf-8-sig")
    (result,) = results_of(file, LESSONS[0])
    assert result.failure.problem == "current_term is 3; expected 5, because the message has term 5."


@pytest.mark.parametrize(
    ("text", "main_class"),
    [
        ("abstract class Base {} interface Launcher { static void main(String[] a) {} }", "Launcher"),
        ("class Base {} enum Launcher { ONE; class Inner {} static void main(String[] a) {} }", "Launcher"),
        ("static class Node {} void main() {}", "Raft"),  # Java 25 names this class after its file
    ],
)
def test_java_starts_the_type_that_has_the_main_method(text, main_class):
    Path("Raft.java").write_text(text, encoding="utf-8")

    assert languages.LANGUAGES[".java"].launch(Path("Raft.java"), Path("built", "program"))[-1] == main_class


@pytest.mark.go
def test_go_program_of_several_files():
    text = (TEMPLATES / "my_raft.go").read_text(encoding="utf-8")
    Path("my_raft.go").write_text(
        text.replace("func (r *Raft) start() {", "func (r *Raft) start() {\n\tbegin()"), encoding="utf-8"
    )
    Path("helper.go").write_text("package main\n\nfunc begin() {}\n", encoding="utf-8")
    Path("old.go").write_text(text, encoding="utf-8")  # a program of its own
    (result,) = results_of(Path("my_raft.go"), LESSONS[0])
    assert result.failure.problem == "current_term is 3; expected 5, because the message has term 5."


@pytest.mark.typescript
def test_typescript_with_a_timer_is_built():
    """Without events, it would never end."""
    text = (TEMPLATES / "my_raft.ts").read_text(encoding="utf-8")
    Path("my_raft.ts").write_text(f"{text}\nsetInterval(() => {{}}, 1000);\n", encoding="utf-8")
    (result,) = results_of(Path("my_raft.ts"), LESSONS[0])
    assert result.failure.problem == "current_term is 3; expected 5, because the message has term 5."


@pytest.mark.typescript
def test_typescript_with_an_enum_in_an_npm_project():
    Path("package.json").write_text('{"type": "commonjs"}', encoding="utf-8")
    text = (TEMPLATES / "my_raft.ts").read_text(encoding="utf-8")
    needs_transform = "enum Role { Follower }\nclass Peer { constructor(private role: Role) {} }\n"
    Path("my_raft.ts").write_text(needs_transform + text, encoding="utf-8")
    (result,) = results_of(Path("my_raft.ts"), LESSONS[0])
    assert result.failure.problem == "current_term is 3; expected 5, because the message has term 5."
    Path("my_raft.ts").write_text("let x: = 1;\n", encoding="utf-8")
    with pytest.raises(SettingsError, match="Cannot build") as raised:
        load(Path("my_raft.ts"))
    assert "    at " not in str(raised.value)


@pytest.mark.parametrize(
    ("main", "changed"),
    [
        ("my_raft.go", "rules/rules.go"),
        ("cmd/node/main.go", "internal/rules.go"),
        ("cmd/node/main.go", "go.mod"),
        ("main.rs", "rules/mod.rs"),
        ("lab/Main.java", "rules/Rules.java"),
    ],
)
def test_change_anywhere_in_the_project_is_built(main, changed, monkeypatch):
    builds = []
    monkeypatch.setattr(languages, "_build", lambda source, program: builds.append(program.touch()))
    for name in (main, changed, "go.mod"):
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_text("package lab;", encoding="utf-8")
    assert languages.built(Path(main)) == languages.built(Path(main))
    Path(changed).write_text("corrected", encoding="utf-8")
    languages.built(Path(main))
    assert len(builds) == 2


def test_compiler_that_does_not_end(monkeypatch):
    compiler = Path("bin", "go")
    compiler.parent.mkdir()
    compiler.write_text("#!/bin/sh\nsleep 100 &\nsleep 100\n", encoding="utf-8")
    compiler.chmod(0o755)
    monkeypatch.setenv("PATH", f"{compiler.parent.resolve()}:/usr/bin:/bin")
    monkeypatch.setattr(languages, "BUILD_S_MAX", 0.2)
    Path("my_raft.go").touch()
    with pytest.raises(SettingsError, match=r"Cannot build .*my_raft\.go: the compiler timed out after 0\.2 s"):
        load(Path("my_raft.go"))


@pytest.mark.parametrize("begin", ["#!/bin/sh\ncat response.json\n", "program"])
def test_program_without_the_right_to_run(begin):
    """Downloads have none, and those of a USB stick cannot get it."""
    response = {"role": "follower", "current_term": 0, "voted_for": "", "commit_index": 0, "peers": []}
    Path("response.json").write_bytes(msgspec.json.encode(response) + b"\n")
    program = Path("my raft")
    if begin == "program":
        shutil.copyfile(shutil.which("true"), program)
        with pytest.raises(ProgramError, match="exited"):
            load(program)
    else:
        program.write_text(begin, encoding="utf-8")
        assert load(program)
    assert not os.access(program, os.X_OK)
