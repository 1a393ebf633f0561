"""Run the scenarios for the engine or for a Raft of your own, and combine their outcomes."""

import contextlib
import multiprocessing
import shlex
import signal
import sys
from collections.abc import Iterator, Sequence
from itertools import chain, islice, zip_longest
from pathlib import Path

import msgspec

from raft_zmq.errors import SettingsError
from raftlab.base.worker_context import worker_context
from raftlab.learning.runtime.languages import built
from raftlab.learning.runtime.program import ProgramError
from raftlab.learning.safety.scenario import NotReachedError, Recording, SafetyOutcome, SafetyScenario, StuckError
from raftlab.simulation.core.checker import ViolationError
from raftlab.verdict.explaining.usual_causes import causes_in_simulator
from raftlab.verdict.safety_tests import SafetyTests
from raftlab.verdict.verdict import Violation
from raftlab.verdict.words import listed

JOBS = 2
SCENARIO_CPU_S_MAX = 20.0  # a scenario needs about a second
TESTS_S_MAX = 300.0  # in real time; all scenarios together need about 20 s


class _OutOfTimeError(BaseException):
    """A scenario has exceeded its CPU time limit. `except Exception` cannot catch this."""


def run_tests(file: Path | None, only: str = "") -> SafetyTests:
    """Test the Raft in the file, or else the engine. Raises SettingsError if there is no scenario `only`."""
    code = file.name if file else "the engine"
    try:
        if file:
            built(file)  # once, instead of in each worker
        shares = [_run_share(file, only, 0, 1)] if only else _run_in_parallel(file)
    except (SettingsError, ProgramError) as error:  # a program may be built only for the nodes' platform
        return SafetyTests(code=code, not_tested=[f"{code} in the simulator, because it did not start there: {error}"])
    except multiprocessing.TimeoutError:
        problem = f"The safety tests did not finish within {TESTS_S_MAX:g} s."
        return SafetyTests(code=code, missing=[f"{problem} Use an idle machine, or look for slow code."])

    outcomes = [outcome for outcome in chain(*zip_longest(*(found for found, _ in shares))) if outcome]
    if not outcomes:
        raise SettingsError(f"There is no scenario {only!r} for {code}. Use --json instead of --only to list them.")
    return _combine(code, outcomes, not_tested=shares[0][1], file=file)


def replay(file: Path, name: str, *, keeps_output: bool) -> Recording:
    """Run a scenario again to record it. If it cannot start or end, the recording is empty."""
    with (
        contextlib.suppress(SettingsError, ProgramError, _OutOfTimeError),
        scenarios_for(file, keeps_output=keeps_output) as (scenarios, _),
        _cpu_limit(),
    ):
        for scenario in scenarios:
            if scenario.name == name and scenario.record:
                return scenario.record()
    return Recording([])


def _run_in_parallel(file: Path | None) -> list[tuple[list[SafetyOutcome], list[str]]]:
    with worker_context().Pool(JOBS, signal.signal, (signal.SIGINT, signal.SIG_IGN)) as pool:
        shares = pool.starmap_async(_run_share, [(file, "", job, JOBS) for job in range(JOBS)], chunksize=1)
        return shares.get(TESTS_S_MAX)


def _run_share(file: Path | None, only: str, job: int, jobs: int) -> tuple[list[SafetyOutcome], list[str]]:
    """Run one worker's scenarios, until the code gets stuck. Also returns what no scenario tests."""
    with scenarios_for(file) as (scenarios, not_tested):
        chosen = (scenario for scenario in scenarios if only in ("", scenario.name))
        outcomes: list[SafetyOutcome] = []
        for scenario in islice(chosen, job, None, jobs):
            if scenario.is_search and any(outcome.violation for outcome in outcomes):
                break
            outcomes.append(outcome_of(scenario))
            if outcomes[-1].missing:
                break
        return outcomes, not_tested


@contextlib.contextmanager
def scenarios_for(
    file: Path | None, *, keeps_output: bool = False
) -> Iterator[tuple[Iterator[SafetyScenario], list[str]]]:
    """The scenarios, and what they do not test. Each kind of code imports only its own simulators, to start sooner."""
    if file is None:
        from raftlab.learning.safety import engine

        yield engine.scenarios(), [engine.NOT_TESTED]
        return

    from raftlab.learning.own_copy import copy_around
    from raftlab.learning.safety.own_raft import OwnRaft

    with (
        copy_around(file, file) as (copy, program, folder),
        contextlib.closing(OwnRaft(program, folder, copy, keeps_output=keeps_output)) as raft,
    ):
        absent = raft.absent_features
        not_tested = [f"{listed(absent).capitalize()}, which {file.name} does not implement."] if absent else []
        not_tested.append(f"Efficiency, and longer runs with faults. `{_command('grade', file)}` tests them.")
        yield raft.scenarios(), not_tested


def outcome_of(scenario: SafetyScenario) -> SafetyOutcome:
    try:
        with _cpu_limit():
            scenario.run()
    except ViolationError as error:
        causes = error.violation.usual_causes or causes_in_simulator(error.rule)
        found = msgspec.structs.replace(error.violation, ts="", simulated=True, usual_causes=causes)
        return SafetyOutcome(
            scenario.name, violation=msgspec.convert(msgspec.to_builtins(found, enc_hook=str), Violation)
        )
    except NotReachedError as error:
        return SafetyOutcome(scenario.name, not_reached=str(error))
    except StuckError as error:
        return SafetyOutcome(scenario.name, missing=str(error))
    except _OutOfTimeError:
        problem = f"{scenario.name} did not finish within {SCENARIO_CPU_S_MAX:g} s of CPU time."
        return SafetyOutcome(scenario.name, missing=f"{problem} Look for an infinite loop, or a flood of messages.")
    return SafetyOutcome(scenario.name)


@contextlib.contextmanager
def _cpu_limit() -> Iterator[None]:
    def interrupt(*_: object) -> None:
        raise _OutOfTimeError

    before = signal.signal(signal.SIGVTALRM, interrupt)
    signal.setitimer(signal.ITIMER_VIRTUAL, SCENARIO_CPU_S_MAX)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_VIRTUAL, 0)
        signal.signal(signal.SIGVTALRM, before)


def _combine(code: str, outcomes: Sequence[SafetyOutcome], not_tested: list[str], file: Path | None) -> SafetyTests:
    tests = SafetyTests(code=code, not_tested=not_tested)
    unreached = []
    for outcome in outcomes:
        repeat = _command("safety", *filter(None, [file]), "--only", outcome.scenario)
        if found := outcome.violation:
            if all(found.rule != earlier.rule for earlier in tests.violations):
                tests.violations.append(msgspec.structs.replace(found, repeat=repeat))
                tests.failed.append(outcome.scenario)
        elif outcome.missing:
            tests.missing = tests.missing or [f"{outcome.missing} The tests ended there. `{repeat}` repeats it."]
        elif outcome.not_reached:
            unreached.append(outcome)
        else:
            tests.passed.append(outcome.scenario)

    if unreached and not tests.violations:  # otherwise, the violation is the likely reason
        names = listed([outcome.scenario for outcome in unreached])
        tests.not_tested.insert(0, f"The rest of the simulated {names}. First reason: {unreached[0].not_reached}")
    return tests


def _command(*arguments: str | Path) -> str:
    """A command for the current directory. With `-m`, it uses the code there, and needs nothing on PATH."""
    python = Path(sys.executable)
    if python.is_relative_to(Path.cwd()):
        python = python.relative_to(Path.cwd())
    return shlex.join(map(str, (python, "-m", "raftlab", *arguments)))
