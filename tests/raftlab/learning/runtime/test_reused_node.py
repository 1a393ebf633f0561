"""A TypeScript server in a process that earlier servers have used behaves as it would in a new one."""

import contextlib
import re
from pathlib import Path

import pytest

from raftlab.learning.runtime import processes
from raftlab.learning.runtime.languages import TEMPLATES, built
from raftlab.learning.runtime.reusable_node import can_reuse_node
from tests.raftlab.learning.runtime.reused_processes import outcomes, replaced, without_reuse

TEMPLATE = (TEMPLATES / "my_raft.ts").read_text(encoding="utf-8")
ON_COMMAND = "  onCommand(command: unknown): boolean {\n"
# The server does what each command says. The enum needs a source map.
OBEDIENT = """
    enum Step { One = 1 }
    for (const holder of [MyRaft, globalThis, Array.prototype, createInterface, process.env] as any[]) {
      console.log((holder.commands = Number(holder.commands ?? 0) + Step.One));
    }
    if (command === "process ID") console.log("ID", process["pid"]);
    if (command === "exit") process.exit(7);
    if (command === "throw") throw new RangeError("thrown");
    if (command === "reject") Promise.reject(new RangeError("rejected"));
    if (command === "hang") for (;;);
"""
FRESH = "1\n" * 5


@pytest.fixture(scope="module")
def obedient(tmp_path_factory):
    with contextlib.chdir(tmp_path_factory.mktemp("obedient")):
        Path("my_raft.ts").write_text(replaced(TEMPLATE, ON_COMMAND, ON_COMMAND + OBEDIENT), encoding="utf-8")
        return built(Path("my_raft.ts"))


@pytest.mark.typescript
def test_next_server_gets_the_process_but_none_of_its_state(obedient):
    printed = outcomes(obedient, "process ID", "process ID")

    first, second = re.findall(r"ID \d+\n", printed)
    assert first == second
    assert printed.replace(first, "") == FRESH * 2


def without_trace(printed):
    """What the servers print themselves, and the grader's explanations."""
    return re.findall(r"^(?:\d+|Your program .*)$", printed, re.MULTILINE)


@pytest.mark.typescript
@pytest.mark.parametrize(
    "commands",
    [("throw", "exit"), pytest.param(("reject", "hang"), marks=pytest.mark.nightly)],
    ids=" ".join,
)
def test_errors_and_output_are_those_of_a_new_process(obedient, commands, monkeypatch):
    if "hang" in commands:
        monkeypatch.setattr(processes, "RESPONSE_S_MAX", 5.0)
    with without_reuse(obedient):
        expected = without_trace(outcomes(obedient, *commands, "count"))

    assert without_trace(outcomes(obedient, *commands, "count")) == expected


@pytest.mark.parametrize(
    ("main", "helper", "is_reused"),
    [
        (TEMPLATE, 'import { appendFileSync } from "node:fs"; // to process. Then: process.env.DEBUG', True),
        (TEMPLATE, 'process.chdir("logs");', False),
        (TEMPLATE, "writeSync(process.stderr.fd, text);", False),
        (TEMPLATE, 'import { chdir } from "node:process";', False),
        ("readSync(0, buffer); // stdin", "", False),
    ],
    ids=["files", "chdir", "descriptor", "import", "own input"],
)
def test_program_that_needs_a_process_gets_new_ones(main, helper, is_reused, tmp_path):
    files = [tmp_path / "my_raft.ts", tmp_path / "helper.ts"]
    for file, text in zip(files, (main, helper), strict=True):
        file.write_text(text)

    assert can_reuse_node(files[0], files) == is_reused
