"""The Raft is found among the other programs that an IDE or a build tool puts into a project."""

import pytest

from raftlab.classroom.submissions import find_raft, guess_in
from raftlab.learning.runtime.languages import TEMPLATES

JAVA, RUST, GO = (f"work\n{(TEMPLATES / f'my_raft.{suffix}').read_text()}" for suffix in ("java", "rs", "go"))
JAVA_MAIN = "class Main { public static void main(String[] a) {} }"
RUST_MAIN = "fn main() {}"
GO_MAIN = "package main\nfunc main() {}"


def write(folder, files):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)


@pytest.mark.parametrize(
    "files",
    [
        {"src/main/java/MyRaft.java": JAVA, "src/main/java/Main.java": JAVA_MAIN},
        {"src/main.rs": RUST, "build.rs": RUST_MAIN},
        {"src/main.rs": RUST_MAIN, "src/raft.rs": "commit_index", "target/debug/build/x-1/out/probe.rs": RUST_MAIN},
        {"cmd/node/main.go": GO, "cmd/plot/main.go": GO_MAIN},
    ],
    ids=["Maven", "build script", "Cargo", "Go tool"],
)
def test_program_without_a_raft_is_neither_graded_nor_reviewed(files, tmp_path):
    write(tmp_path, files)
    raft = tmp_path / next(iter(files))

    assert (find_raft(tmp_path), guess_in(tmp_path, raft)) == (raft, "")


def test_program_that_may_start_another_raft_is_reviewed(tmp_path):
    write(tmp_path, {"first/Attempt.java": JAVA, "Main.java": JAVA_MAIN, "Raft.java": '"commit_index"'})

    assert "also contains Main.java" in guess_in(tmp_path, find_raft(tmp_path))
