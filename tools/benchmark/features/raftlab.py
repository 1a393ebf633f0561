"""The main commands of `raftlab`, beside porcupine or another of its commands."""

import shutil
import subprocess
import sys
from functools import cache, partial
from pathlib import Path

import msgspec

from raftlab.base.history import Operation
from tests.raftlab.learning.rafts.solutions import whole_raft
from tests.raftlab.verdict.histories import recorded
from tools.benchmark.features.feature import Feature, Side, require, tenfold, timed
from tools.benchmark.features.stores import Stores
from tools.benchmark.figures import Times
from tools.benchmark.plan import FOLDER, ROOT

WORK = FOLDER / "raftlab"
TIMEOUT_S = 300
LESSON_SCENARIOS = 19
# The grader does not wait for the servers that it kills, so their CPU time would be lost.
WITH_ORPHANS = """
import contextlib, ctypes, os, subprocess, sys
ctypes.CDLL(None).prctl(36, 1, 0, 0, 0)  # PR_SET_CHILD_SUBREAPER
subprocess.run(sys.argv[1:])
with contextlib.suppress(ChildProcessError):
    while os.wait():
        pass
"""


def _run(*command: object, prints: str) -> Times:
    with timed() as times:
        done = subprocess.run(list(map(str, command)), cwd=_work(), capture_output=True, text=True, timeout=TIMEOUT_S)
    assert prints in done.stdout, done
    return times


@cache
def _work() -> Path:
    shutil.rmtree(WORK, ignore_errors=True)
    WORK.mkdir()
    return WORK


def _command(line: str, prints: str) -> Side:
    """In both texts, N is the size. DIR holds an experiment of that many seconds."""

    def measure(_: Stores, size: int) -> Times:
        words = {"N": size, "Ns": f"{size}s", "DIR": "DIR" in line and _experiment(size)}
        return _run(
            "raftlab", *(words.get(word, word) for word in line.split()), prints=prints.replace(" N ", f" {size} ")
        )

    return Side(f"`raftlab {line}`", measure)


@cache
def _experiment(seconds: int) -> Path:
    link = _work() / f"run-{seconds}"
    _run("raftlab", *EXPERIMENT.replace("Ns", f"{seconds}s").split(), "--link", link, prints="PASSED")
    return link


@cache
def history_file(operations: int, keys: int, is_stale: bool) -> Path:
    """Sixteen clients put and get random keys, and one operation in 1,000 has no response."""
    history = recorded(seed=1, operations=operations, clients=16, keys=keys, unknown=0.001, ops="put get")
    if is_stale:
        _return_old_value(history)

    file = _work() / f"{operations}-{keys}-{is_stale}" / "history.jsonl"
    file.parent.mkdir()
    file.write_bytes(msgspec.json.Encoder().encode_lines(history))
    return file


def _return_old_value(history: list[Operation]) -> None:
    """Let a read return what another one returned much earlier."""
    reads = [place for place, found in enumerate(history) if found.op == "get" and found.output and found.key == "k0"]
    old, late = reads[len(reads) // 3], reads[len(reads) * 2 // 3]
    history[late] = msgspec.structs.replace(history[late], output=history[old].output)


def _verify(keys: int, is_stale: bool, _: Stores, operations: int) -> Times:
    folder = history_file(operations, keys, is_stale).parent
    times = _run("raftlab", "verify", folder, prints="VERDICT")
    assert linearizability(folder) == ("fail" if is_stale else "pass")
    return times


def linearizability(folder: Path) -> str:
    """Return the result of that check in the folder's verdict."""
    checks = msgspec.json.decode((folder / "verdict.json").read_bytes())["checks"]
    return next(check["status"] for check in checks if check["name"] == "Linearizability")


def _porcupine(is_stale: bool, _: Stores, operations: int) -> Times:
    return _run(built_porcupine(), history_file(operations, 100, is_stale), prints="false" if is_stale else "true")


@cache
def built_porcupine() -> Path:
    require("go")
    program = _work() / "porcupine"
    subprocess.run(["go", "build", "-o", program, "."], cwd=Path(__file__).parents[1] / "porcupine", check=True)
    return program


@cache
def _solution(suffix: str) -> Path:
    """Return a correct Raft, which has been built, so that the build is not timed."""
    if suffix == ".py":
        return ROOT / "examples" / "my_raft.py"

    require({".java": "javac", ".ts": "node"}[suffix])
    file = _work() / f"my_raft{suffix}"
    file.write_text(whole_raft(suffix))
    _run("raftlab", "grade", file, "--only", "NewerTerm", prints="passed")
    return file


def _grade(language: str, suffix: str) -> Side:
    def measure(_: Stores, scenarios: int) -> Times:
        one, lesson = ("--only", "ConsistencyCheck"), ("--lesson", 2)
        selection, result = (one, "passed  Consistency") if scenarios == 1 else (lesson, f"{scenarios} of {scenarios}")
        command = ("raftlab", "grade", _solution(suffix), *selection)
        return _run(sys.executable, "-ISc", WITH_ORPHANS, *command, prints=result)

    return Side(f"`raftlab grade`, {language}", measure)


def _on_solution(command: str, prints: str) -> Side:
    return Side(f"`raftlab {command} FILE`", lambda *_: _run("raftlab", command, _solution(".py"), prints=prints))


def _grade_class(_: Stores, students: int) -> Times:
    folder, table = _work() / f"class-{students}", _work() / "grades.csv"
    folder.mkdir(exist_ok=True)
    for number in range(students):
        (folder / f"student{number}.py").write_text(f"{_solution('.py').read_text()}\nSTUDENT = {number}\n")
    table.unlink(missing_ok=True)
    times = _run("raftlab", "grade", folder, "--lesson", 1, "--table", table, prints=table.name)
    assert len(table.read_text().splitlines()) == 1 + students
    return times


def _grade_one_by_one(_: Stores, students: int) -> Times:
    """Time one student, and multiply."""
    times = _run("raftlab", "grade", _solution(".py"), "--lesson", 1, prints="passed")
    return Times(times.wall_s * students, times.cpu_s * students)


EXPERIMENT = "experiment run leader-killed --seed 1 --duration Ns"
_VERSION, _VERIFY, _PYTHON = (
    _command("--version", "raftlab"),
    _command("verify DIR", "VERDICT: passed"),
    _grade("Python", ".py"),
)
_SCENARIOS, _OPERATIONS, _SECONDS = (1, LESSON_SCENARIOS), tenfold(10_000), tenfold(6)

FEATURES = [
    Feature(_command("--help", "questions"), _VERSION, (1,), "call"),
    Feature(_command("experiment list", "three-writes"), _VERSION, (1,), "call"),
    Feature(_command(EXPERIMENT, "PASSED"), _VERIFY, _SECONDS, "simulated seconds"),
    Feature(_command("report DIR", "report.html"), _VERIFY, _SECONDS, "simulated seconds"),
    Feature(_command("log DIR", "leader"), _VERIFY, _SECONDS, "simulated seconds"),
    Feature(
        _command("simulate --jobs 1 --seeds N", "0 of N seed"),
        _command("simulate --jobs 1 --seeds N --core", "0 of N seed"),
        tenfold(1),
        "seeds",
    ),
    *(
        Feature(
            Side(f"`raftlab verify`, {what}", partial(_verify, 100, is_stale)),
            Side("porcupine", partial(_porcupine, is_stale)),
            _OPERATIONS,
            "operations",
        )
        for what, is_stale in (("100 keys", False), ("100 keys, one stale read", True))
    ),
    Feature(
        Side("`raftlab verify`, 1 key, one stale read", partial(_verify, 1, True)),
        Side("the same with 100 keys", partial(_verify, 100, True)),
        _OPERATIONS,
        "operations",
    ),
    Feature(_PYTHON, _VERSION, _SCENARIOS, "scenarios"),
    Feature(_grade("Java", ".java"), _PYTHON, _SCENARIOS, "scenarios"),
    Feature(_grade("TypeScript", ".ts"), _PYTHON, _SCENARIOS, "scenarios"),
    Feature(
        Side("`raftlab grade --table`, lesson 1", _grade_class),
        Side("one student's time for each", _grade_one_by_one),
        tenfold(3),
        "students",
    ),
    Feature(_on_solution("safety", "passed"), _on_solution("grade", "passed"), (1,), "call"),
    Feature(_command("safety", "passed"), _VERSION, (1,), "call"),
]
