"""Find the fewest steps with which an experiment still fails. With real nodes, a single pass proves nothing."""

import time
from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from functools import cache
from pathlib import Path
from typing import NamedTuple

import msgspec

from raft_zmq.errors import RaftLabError
from raftlab.experiments.plan.experiment_format import Experiment, Step, schedule, seconds
from raftlab.experiments.platform import Platform
from raftlab.experiments.run import run
from raftlab.experiments.runner import examine
from raftlab.simulation.core.shrink import fewest
from raftlab.verdict.facts import Run
from raftlab.verdict.times import to_unix_s
from raftlab.verdict.verdict import Violation
from raftlab.verdict.words import counted, listed

TARGETS = {
    "leader": "the leader",
    "follower": "a follower",
    "other_follower": "another follower",
    "minority": "a minority",
    "majority": "the majority",
    "random_node": "a random node",
    "random_minority": "a random minority",
    "random_majority": "a random majority",
    "all": "all nodes",
    "ring": "the nodes into a ring",
    "bridge": "the nodes into two halves with a bridge",
}
RUNS = 5  # repetitions with the minimal set of faults
TRIES = 2  # a set of faults is considered insufficient after this many runs without a failure
PAUSE_S = 5.0  # maximum gap between steps
LATE_S = 1.0  # a step can start this much later than planned


def smallest(experiment: Experiment, platform: Platform, begun: int) -> list[str]:
    """Describe a minimal set of steps that fails the same expectation. This reruns the experiment on the platform.

    Only the steps that had begun count, because later ones would explain another run. `begun` is their number.
    """
    numbers = [moment.number for moment in schedule(experiment.steps) if moment.begins][:begun]
    failed = _first_failed(experiment, platform, experiment.steps)

    def fails(steps: Sequence[Step]) -> bool:
        return _first_failed(experiment, platform, steps) == failed

    return in_words(fewest_steps([experiment.steps[number] for number in sorted(numbers)], fails))


def fewest_steps(steps: Sequence[Step], fails: Callable[[Sequence[Step]], bool]) -> Sequence[Step]:
    """Try increasingly long suffixes of the steps, starting with none, then minimize the first one that fails.

    This shrinks a long random run quickly, and no set of steps is tried twice.
    """
    tried = cache(fails)
    count = 0
    while count < len(steps) and not tried(tuple(steps[len(steps) - count :])):
        count = 2 * count or 1
    return fewest(steps[-count:] if count else (), lambda chosen: tried(tuple(chosen)))


def in_words(steps: Sequence[Step]) -> list[str]:
    """Describe the steps without naming nodes, which can differ between runs."""
    counts = Counter(map(_in_words, steps))
    return [text if count == 1 else f"{text} ({count} times)" for text, count in counts.items()]


def _in_words(step: Step) -> str:
    """Describe the step without naming nodes, as in "kill of the leader"."""
    action = step.action.replace("_", " ")
    return f"{action} of {TARGETS.get(step.target, step.target)}" if step.target else action


def _first_failed(experiment: Experiment, platform: Platform, steps: Sequence[Step]) -> str:
    """The first failed expectation, and the violated rule."""
    reduced = msgspec.structs.replace(experiment, steps=tuple(steps), reach=())
    results = run(reduced, platform, platform.seed, platform.folder, lambda _: None)
    failed = next((result for result in results if result.status == "failed"), None)
    if not failed:
        return ""

    rule = failed.violation.rule if failed.violation else ""
    return f"{failed.kind} {rule}"


def kind(violation: Violation) -> str:
    """Identify a failure independently of the run: its finding ID, or else the expectation or rule."""
    return violation.finding.id if violation.finding else violation.expectation or violation.rule_id


class Repetition(NamedTuple):
    """A run's directory, and its findings if they include the original one; None if the run was inconclusive."""

    folder: Path
    failed: set[str] | None


class Repeater:
    """Runs variants of an experiment until time runs out.

    The nodes keep writing to a run's directory until the next run starts, so no directory is deleted.
    """

    def __init__(self, platform: Platform, seed: int, wrong: str, folder: Path, limit_s: float) -> None:
        self._platform = platform
        self._seed = seed
        self._wrong = wrong
        self._folder = folder
        self._runs = 0
        self._until_s = time.monotonic() + limit_s
        self._longest_s = 0.0  # duration of the slowest run

    def reduce(self, experiment: Experiment, say: Callable[[str], None]) -> Experiment:
        """The experiment with the fewest steps that still fails."""

        def with_steps(steps: Sequence[Step]) -> Experiment:
            return msgspec.structs.replace(experiment, steps=tuple(without_pauses(steps)), reach=())

        def fails(steps: Sequence[Step]) -> bool:
            runs = 0
            found = False
            while runs < TRIES and not found and self._has_time(RUNS + 1):
                runs += 1
                found = bool(self._run(with_steps(steps)).failed)
            result = f"did not fail in {counted(runs, 'run')}" if runs else "not tried: out of time"
            say(f"  {listed(in_words(steps) or ['no fault'])}: {'fails' if found else result}")
            return found

        return with_steps(fewest_steps(experiment.steps, fails))

    def repeat(self, experiment: Experiment) -> list[Repetition]:
        """Run the experiment several times, and at least once."""
        outcomes = [self._run(experiment)]
        while len(outcomes) < RUNS and self._has_time(1):
            outcomes.append(self._run(experiment))
        return outcomes

    def _has_time(self, runs: int) -> bool:
        return time.monotonic() + runs * self._longest_s < self._until_s

    def _run(self, experiment: Experiment) -> Repetition:
        began_s = time.monotonic()
        self._runs += 1
        folder = self._folder / str(self._runs)
        folder.mkdir()
        try:
            self._platform.save(run(experiment, self._platform, self._seed, folder, lambda _: None))
            _, found = examine(folder, self._platform)
        except RaftLabError:
            return Repetition(folder, None)
        finally:
            self._longest_s = max(self._longest_s, time.monotonic() - began_s)
        kinds = {kind(violation) for violation in found.violations}
        failed = kinds if self._wrong in kinds else set()
        return Repetition(folder, failed if failed or found.result != "inconclusive" else None)


def steps_before(violation: Violation, files: Run, steps: Sequence[Step]) -> Sequence[Step]:
    """The steps that had started when the violation occurred."""
    if not violation.ts or not files.faults:
        return steps
    after_s = to_unix_s(violation.ts) - to_unix_s(files.zero_ts or files.faults[0].ts) + LATE_S
    # Held steps delay later ones, so this may include steps that had not started yet.
    begun = {moment.number for moment in schedule(steps) if moment.begins and moment.at_s <= after_s}
    return [step for number, step in enumerate(steps) if number in begun]


def without_pauses(steps: Iterable[Step]) -> list[Step]:
    """Move steps earlier to close the gaps left by removed steps."""
    found: list[Step] = []
    end_s = earlier_s = 0.0
    for step in steps:
        begin_s = end_s if step.at is msgspec.UNSET else seconds(step.at)
        earlier_s += max(0.0, begin_s - end_s - (PAUSE_S if found else 0.0))
        end_s = max(end_s, begin_s + seconds(step.duration))
        is_timed = step.at is not msgspec.UNSET and earlier_s
        found.append(msgspec.structs.replace(step, at=f"{begin_s - earlier_s:.1f}s") if is_timed else step)
    return found
