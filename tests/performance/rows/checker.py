"""Checker: CPU time to read and check a client history.

Sixteen clients put and get random keys, and one operation in 1,000 has no response. `raftlab verify` checks the
history, both as recorded and with one stale read injected. porcupine 1.3 checks the same histories concurrently
(`tests/performance/porcupine`). Each checker is stopped after 60 s of CPU time, which is less sensitive to background
load than wall-clock time.
"""

import os
import resource
import shutil
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

import msgspec

from raftlab.history import Operation
from tests.performance.figures import Figure, Measured, number
from tests.performance.plan import FOLDER, Plan
from tests.unit.histories import recorded

LIMIT_S = 60
MEMORY_MB = 1000
PROGRAM = Path(__file__).parents[1] / "porcupine"


class Run(NamedTuple):
    """The processor time and the highest memory of a program, and its output: "" after the limit."""

    seconds: float
    megabytes: float
    output: str


def measure(plan: Plan) -> Measured:
    porcupine = _build()
    folder = FOLDER / "history"
    figures: list[Figure] = []
    runs: dict[str, list[Run]] = {}
    sizes = plan.choose([(10_000, 100), (100_000, 100), (1_000_000, 100), (100_000, 1)], [(10_000, 100)])
    for operations, keys in sizes:
        history = recorded(seed=1, operations=operations, clients=16, keys=keys, unknown=0.001, ops="put get")
        for is_correct in (True, False):
            if not is_correct:
                _return_old_value(history)
            _write(folder, history)
            commands = [[sys.executable, "-m", "raftlab", "verify", str(folder)]]
            commands += [[str(porcupine), str(folder / "history.jsonl")]] if porcupine else []
            ours, *theirs = found = _run_all(commands)
            assert "VERDICT" in ours.output, f"no verdict for {operations:,} operations on {keys} keys: {ours}"
            assert ("FAILED" in ours.output) == (not is_correct), ours
            assert all(run.output.strip() in ("", str(is_correct).lower()) for run in theirs), theirs
            what = f"{operations:,} operations on {keys} {'key' if keys == 1 else 'keys'}"
            what += "" if is_correct else ", one stale read"
            notes = [f"porcupine {number(run.seconds)} s" if run.output else "porcupine: no result" for run in theirs]
            figures.append(Figure(what=what, value=ours.seconds, unit="s", at_most=LIMIT_S, note="".join(notes)))
            runs[what] = found
    memory = max(ours.megabytes for ours, *_ in runs.values())
    figures.append(Figure(what="peak memory of `raftlab verify`", value=memory, unit="MB", at_most=MEMORY_MB))
    shutil.rmtree(folder)
    return Measured(figures=figures, raw=runs)


def _build() -> Path | None:
    """Build the program that runs porcupine, if the compiler of Go is installed."""
    if shutil.which("go") is None:
        return None
    program = (FOLDER / "porcupine").resolve()
    subprocess.run(["go", "build", "-o", program, "."], cwd=PROGRAM, check=True)
    return program


def _return_old_value(history: list[Operation]) -> None:
    """Let a read return what another one returned much earlier."""
    reads = [
        place
        for place, operation in enumerate(history)
        if operation.op == "get" and operation.output and operation.key == "k0"
    ]
    old, late = reads[len(reads) // 3], reads[len(reads) * 2 // 3]
    history[late] = msgspec.structs.replace(history[late], output=history[old].output)


def _write(folder: Path, history: list[Operation]) -> None:
    folder.mkdir(exist_ok=True)
    encoder = msgspec.json.Encoder()
    with (folder / "history.jsonl").open("wb") as file:
        file.writelines(encoder.encode(operation) + b"\n" for operation in history)


def _run_all(commands: list[list[str]]) -> list[Run]:
    """Run the commands at the same time."""

    def limit() -> None:
        resource.setrlimit(resource.RLIMIT_CPU, (LIMIT_S, LIMIT_S))

    running = [subprocess.Popen(command, stdout=subprocess.PIPE, text=True, preexec_fn=limit) for command in commands]
    found = []
    for process in running:
        assert process.stdout is not None
        output = process.stdout.read()
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
        found.append(Run(usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1000, output))
    return found
