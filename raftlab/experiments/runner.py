"""Run a series of experiments, one at a time or in parallel processes, and print the results."""

import os
import shlex
import subprocess
import sys
import time
from collections import deque
from collections.abc import Iterable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import click
import msgspec
from rich.text import Text

from raft_zmq.errors import RaftLabError
from raftlab.clusters.kubernetes.diagnosis.watching import PodsError
from raftlab.experiments import run_folder
from raftlab.experiments.judging.expectations import LAB, REACH, RULES, Result, expected_values
from raftlab.experiments.judging.judge import verdict
from raftlab.experiments.plan.experiment_format import Experiment, length_s
from raftlab.experiments.platform import Platform, ServerFailedError
from raftlab.experiments.run import run
from raftlab.experiments.show import NOT_RUN, ResultRow, code, evidence, explain, fill, show_results, wrapped
from raftlab.verdict.check import check_run
from raftlab.verdict.command import write_verdict
from raftlab.verdict.explaining.finding_text import headline
from raftlab.verdict.facts import Run
from raftlab.verdict.printed_verdict import RESULT_STYLES, new_console
from raftlab.verdict.reading.gather import gather
from raftlab.verdict.report.page import write_report
from raftlab.verdict.verdict import Verdict

RESERVE = 2.0  # safety factor for an experiment's overhead
OVERHEAD_S_MAX = 30.0  # an experiment that hit a timeout is a poor predictor for the next one
FAILED_STARTS_MAX = 3  # if the first experiments cannot start, the rest cannot either, and each may wait for minutes
JOBS_MAX = 4  # the clusters share one disk


class Runner:
    """Runs experiments on one platform until the time limit is reached.

    With `parent`, they are parts of a larger run, whose directory and report contain theirs.
    """

    def __init__(
        self, platform: Platform, seed: int, limit_s: float, rows: list[ResultRow], parent: Path | None = None
    ) -> None:
        self._platform = platform
        self._parent = parent
        self._seed = seed
        self.rows = rows
        self._console = new_console(soft_wrap=True)
        self._until_s = time.monotonic() + limit_s
        self._overhead_s = 0.0  # time that the last experiment took beyond its steps
        self._is_broken = False  # the server failed before the first experiment

    def run_all(self, experiments: Mapping[str, Experiment], jobs: int = 1) -> None:
        """Run the experiments, `jobs` at a time. They are keyed by the commands that rerun them.

        The first one runs alone, because it shows whether the nodes work at all.
        """
        waiting = deque(experiments.items())
        while waiting and (jobs == 1 or not any(row.folder for row in self.rows)):
            repeat, experiment = waiting.popleft()
            began_s = time.monotonic()
            self.rows.append(self._left_out(experiment) or self._try(experiment, repeat))
            if self.rows[-1].status != NOT_RUN:
                self._overhead_s = min(OVERHEAD_S_MAX, time.monotonic() - began_s - length_s(experiment.steps))

        if waiting:
            self._platform.running.close()  # shuts down its cluster
            click.echo(f"Running {jobs} experiments at a time.\n")
            self._run_side_by_side(waiting, jobs)

    def _run_side_by_side(self, experiments: Iterable[tuple[str, Experiment]], jobs: int) -> None:
        def run_one(repeat: str, experiment: Experiment) -> tuple[ResultRow, str]:
            left_out = self._left_out(experiment)
            return (left_out, "") if left_out else run_apart(experiment.name, repeat)

        pool = ThreadPoolExecutor(jobs)
        try:
            for future in [pool.submit(run_one, *item) for item in experiments]:
                row, output = future.result()
                click.echo(output, nl=False)
                self.rows.append(row)
        finally:
            pool.shutdown(cancel_futures=True)

    def _left_out(self, experiment: Experiment) -> ResultRow | None:
        """The result row if the experiment must be skipped."""
        if self._is_broken:
            return ResultRow(experiment.name, NOT_RUN, "The server fails even when no faults are injected.")
        if self.rows and time.monotonic() + length_s(experiment.steps) + RESERVE * self._overhead_s > self._until_s:
            return ResultRow(experiment.name, NOT_RUN, "Out of time. Increase --time-limit.")
        why = next(filter(None, map(self._platform.forbids, experiment.steps)), "")  # may result from an earlier run
        return ResultRow(experiment.name, NOT_RUN, why) if why else None

    def _try(self, experiment: Experiment, repeat: str) -> ResultRow:
        """Run an experiment and return its result row, turning errors into rows too.

        An experiment that cannot run is inconclusive. The error is re-raised if the nodes do not work at all.
        """
        try:
            return self._run(experiment, repeat)
        except ServerFailedError as error:
            self._console.print(Text(str(error)))
            self._console.print(Text(f"FAILED  {experiment.name}\n", RESULT_STYLES["failed"]))
            self._is_broken = not any(row.folder for row in self.rows)
            return ResultRow(
                experiment.name,
                "failed",
                headline(error.finding),
                evidence=code([str(error)]),
                findings=[error.finding],
            )
        except RaftLabError as error:
            has_worked = any(row.folder for row in self.rows)
            if not has_worked and (not isinstance(error, PodsError) or len(self.rows) + 1 >= FAILED_STARTS_MAX):
                raise
            self._console.print(Text(f"  {error}"))
            self._console.print(Text(f"INCONCLUSIVE  {experiment.name}\n", RESULT_STYLES["inconclusive"]))
            return ResultRow(experiment.name, "inconclusive", str(error))

    def _run(self, experiment: Experiment, repeat: str) -> ResultRow:
        """Run one experiment, and explain what went wrong."""
        console = self._console
        platform = self._platform
        folder = run_folder.create(experiment.name, repeat, self._parent)
        title = experiment.name
        if platform.is_raft:
            title = wrapped(f"{experiment.name}: ", experiment.lesson, indent=2)
        console.print(Text(title, "bold"))

        results = run(experiment, platform, self._seed, folder, self._say)
        show_results(results, console)
        if platform.is_raft:
            self._show_unchecked(experiment, results)

        reached = _situations(results, "passed")
        missed = _situations(results, "inconclusive")
        began_s = None if platform.began_s is None else platform.began_s + platform.utc_offset_s
        run_folder.write_experiment(folder, experiment, began_s, reached)
        platform.save(results)

        files, found = examine(folder, platform)
        status = verdict(results)
        decisive = (result for result in results if result.status == status and status != "passed")
        why = next((f"{result.expectation}: {result.detail}" for result in decisive), "")

        # If the lab is at fault, showing the node output would wrongly implicate the server.
        is_of_server = status == "failed" or (status != "passed" and results[0].kind != LAB)
        if is_of_server:
            why = explain(files, found, console) or why
            for remark in platform.remarks():
                console.print(Text(remark))

        console.print(Text(f"{status.upper()}  {experiment.name}", RESULT_STYLES[status]))
        if not self._parent:
            console.print(Text(f"Report: {shlex.quote(str(folder / 'report.html'))}"))
        if status == "failed" and files.outputs and platform.starts_nodes:  # only for a server under test
            console.print(Text(f"To write a bug report: raftlab experiment bug-report {shlex.quote(str(folder))}"))
        console.print()

        text = evidence(files, found.violations) if is_of_server else ""
        findings = [violation.finding for violation in found.violations if violation.finding]
        return ResultRow(experiment.name, status, why, str(folder), text, findings, reached, missed)

    def _show_unchecked(self, experiment: Experiment, results: Sequence[Result]) -> None:
        shown = {result.kind for result in results}
        missing = [name for name in (RULES, *expected_values(experiment)) if name not in shown]
        if missing:
            line = wrapped(f"  not checked  {', '.join(missing)}: ", "the nodes log no events", indent=17)
            self._console.print(Text(line, "dim"))

    def _say(self, line: str) -> None:
        self._console.print(Text(fill(line, indent=11), "dim"))


def examine(folder: Path, platform: Platform) -> tuple[Run, Verdict]:
    """Check the run saved in this directory, and write its verdict and report."""
    files = gather(folder)
    files.histories = platform.histories or files.histories
    found = check_run(files)
    write_verdict(folder, found)
    write_report(folder, files, found)
    return files, found


def _situations(results: Sequence[Result], status: str) -> list[str]:
    return [result.value for result in results if result.kind == REACH and result.status == status]


def possible_jobs(cores: int) -> int:
    """How many experiments fit on the idle cores if each needs `cores`. A starved server would miss deadlines."""
    if not cores:
        return 1

    idle = round((os.process_cpu_count() or 1) - os.getloadavg()[0])
    return max(1, min(JOBS_MAX, idle // cores))


def run_apart(name: str, command: str) -> tuple[ResultRow, str]:
    """Run one experiment in a `raftlab` subprocess. Returns its result and output."""
    words = [sys.executable, "-P", "-m", "raftlab", *shlex.split(command)[1:], "--json"]
    done = subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    try:
        found = msgspec.json.decode(done.stdout)
    except msgspec.DecodeError:
        return ResultRow(name, "inconclusive", f"The lab exited with code {done.returncode}."), done.stderr

    rows = [ResultRow(**row) for row in found["experiments"]]
    row = rows[0] if rows else ResultRow(name, "inconclusive", found["error"])
    return row, done.stderr
