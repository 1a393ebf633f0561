"""A verdict depends on what the nodes logged, not on their clocks or on how the logs were saved."""

import itertools
import json
import random
from collections import defaultdict
from pathlib import Path

import pytest

from raftlab.verdict.check import check_run
from raftlab.verdict.reading.gather import gather
from raftlab.verdict.times import to_unix_s
from raftlab.verdict.words import utc
from tests.raftlab.experiments.fault_scenario.simulated_lab import SimulatedLab
from tests.raftlab.learning.rafts.mistakes import named
from tests.raftlab.verdict.verify_samples import Sample
from tests.support.sampling import sweep

STEPS_S = (-3600, -30, -3, 3, 30, 3600)
SEEDS = range(3)  # one for each way to save the logs
NAMES = ("{node}-{number}.log", "{node}.{number}.log", "{number}.txt", "{node}.log.{number}")
PREFIXES = ("[pod/{node}/raft] ", "[pod/{node}/raft] 2026-05-04T12:00:00.123456789Z ", "{node}  | ")

BY_TIME = {"No acknowledged write lost"}  # without a later read, only times show that a write preceded a disk's loss

SAMPLE_BUGS = {  # the node, the event and its fields, and their new values
    "two votes in a term": ("raft-2", "vote_granted", {"term": 2}, {"term": 1, "candidate_id": "raft-1"}),
    "lower term after a restart": ("raft-0", "node_started", {"term": 1}, {"term": 0}),
    "deleted committed entries": ("raft-0", "log_truncated", {}, {"first_index": 40}),
}
LAB_BUGS = (
    "never saves",
    "votes twice in a term",
    "compares logs only by length",
    "does not compare the term of the previous entry",
    "no volumes",
)
RUNS = ["correct sample", *SAMPLE_BUGS, "correct lab", *sweep(LAB_BUGS, "never saves")]

Runs = dict[str, list[list[str]]]  # by node: the lines of each process run


class Recorded:
    """A run's folder, whose node logs can be replaced."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.verdict = check_run(gather(folder))
        self.runs: Runs = {}
        for path in sorted(folder.glob("*.log")):
            if path.name != "client.log":
                self.runs[path.stem] = split(path.read_text().splitlines())
                path.unlink()

    def verdict_with(self, files: dict[str, list[str]]):
        for name, lines in files.items():
            (self.folder / name).write_text("".join(f"{line}\n" for line in lines))
        try:
            return check_run(gather(self.folder))
        finally:
            for name in files:
                (self.folder / name).unlink()


def split(lines):
    runs = []
    for before, line in itertools.pairwise(["", *lines]):
        if ('"node_started"' in line or '"storage_repaired"' in line) and '"storage_repaired"' not in before:
            runs.append([])
        runs[-1].append(line)
    return runs


def record_sample(folder, name):
    run = Sample()
    lines = run.logs["raft-1"]
    elected = next(number for number, line in enumerate(lines) if line["event"] == "became_leader")
    lost = next(line for line in lines if line["event"] == "peer_lost")
    lines.insert(elected + 1, lost | {"ts": lines[elected]["ts"], "event": "peer_connected", "term": 2})

    if name in SAMPLE_BUGS:
        node, event, where, fields = SAMPLE_BUGS[name]
        run.change(node, event, where, **fields)
    return run.write(folder)


def record_lab(folder, name):
    raft = None if name in ("correct lab", "no volumes") else named(name).raft()
    lab = SimulatedLab(folder, 3, raft, has_volumes=name != "no volumes")
    lab.verdict()
    return lab.evidence_folder


@pytest.fixture(scope="module")
def recorded(tmp_path_factory):
    known = {}

    def record(name):
        if name not in known:
            write = record_lab if name in ("correct lab", *LAB_BUGS) else record_sample
            known[name] = Recorded(write(tmp_path_factory.mktemp("run"), name))
            assert known[name].verdict.result == ("passed" if name.startswith("correct") else "failed")
        return known[name]

    return record


# -- changes that lose nothing -----------------------------------------------------------------------------------------


def time_of(line):
    return to_unix_s(json.loads(line)["ts"]) if line.startswith("{") else 0.0


def stepped(runs, rng):
    """The clock of one machine or of all steps once."""
    at_s = time_of(rng.choice([line for own in runs.values() for lines in own for line in lines]))
    step_s = rng.choice(STEPS_S)
    nodes = rng.choice([list(runs), [rng.choice(list(runs))]])

    def step(line):
        if not 0 < at_s <= time_of(line):
            return line
        return json.dumps(json.loads(line) | {"ts": utc(time_of(line) + step_s)})

    return runs | {node: [list(map(step, lines)) for lines in runs[node]] for node in nodes}


def reordered(runs, rng):
    """In any order, and with one run also saved before it had ended."""
    changed = {}
    for node, own in runs.items():
        twice = rng.choice(own)
        copies = [*own, twice[: rng.randint(1, len(twice))]]
        changed[node] = rng.sample(copies, len(copies))
    return changed


def prefixed(runs, rng):
    prefix = rng.choice(PREFIXES)
    return {node: [[prefix.format(node=node) + line for line in lines] for lines in own] for node, own in runs.items()}


def file_per_node(runs, _=None):
    return {f"{node}.log": list(itertools.chain(*own)) for node, own in runs.items()}


def file_per_run(runs, rng):
    name = rng.choice(NAMES)
    files = defaultdict(list)
    for node, own in runs.items():
        for number, lines in enumerate(own):
            files[name.format(node=node, number=number)] += lines
    return files


def one_file(runs, rng):
    logs = [iter(lines) for lines in file_per_node(runs).values()]
    turns = [log for log, lines in zip(logs, file_per_node(runs).values(), strict=True) for _ in lines]
    rng.shuffle(turns)
    return {"all.log": [next(log) for log in turns]}


def broken(verdict):
    return {check.name for check in verdict.checks if check.status == "fail"}


@pytest.mark.parametrize("change", [stepped, reordered, prefixed])
@pytest.mark.parametrize("name", RUNS)
def test_rearranging_the_logs_keeps_the_verdict(recorded, name, change):
    original = recorded(name)
    for seed in SEEDS:
        rng = random.Random(f"{name} {seed}")
        save = (file_per_node, file_per_run, one_file)[seed % 3]
        verdict = original.verdict_with(save(change(original.runs, rng), rng))

        assert verdict.result == original.verdict.result, f"seed {seed}"
        assert broken(original.verdict) - BY_TIME <= broken(verdict) <= broken(original.verdict), f"seed {seed}"
        assert len(verdict.checks) == len(original.verdict.checks), f"seed {seed}"


# -- changes that lose lines -------------------------------------------------------------------------------------------


def cut(own, rng):
    """What is left of a node's runs after a rotation, an early copy, or the loss of a pod."""
    number = rng.randrange(len(own))
    lines = own[number]
    position = rng.randrange(len(lines))
    return rng.choice(
        [
            [lines[position:], *own[number + 1 :]],
            [*own[:number], lines[:position]],
            [*own[:number], lines[:position], *own[number + 1 :]],
            [*own[:number], *own[number + 1 :]],
        ]
    )


def highest_applied(own):
    events = (json.loads(line) for lines in own for line in lines if '"digest"' in line)
    return max((event["index"] for event in events), default=0)


@pytest.mark.parametrize("name", RUNS)
def test_cutting_the_logs_invents_no_failure_and_earns_no_pass(recorded, name):
    original = recorded(name)
    writes = len(gather(original.folder).histories.acknowledged_writes)
    for seed in SEEDS:
        rng = random.Random(f"{name} {seed}")
        nodes = rng.sample(list(original.runs), rng.randint(1, 3))
        runs = original.runs | {node: cut(original.runs[node], rng) for node in nodes}
        verdict = original.verdict_with(rng.choice([file_per_node, file_per_run, one_file])(runs, rng))

        assert broken(verdict) <= broken(original.verdict), f"seed {seed}"
        if verdict.ok:
            assert original.verdict.ok, f"seed {seed}"
            assert all(2 * highest_applied(own) > writes for own in runs.values()), f"seed {seed}"


# -- a step while the scenario runs ------------------------------------------------------------------------------------


class SteppingLab(SimulatedLab):
    """The nodes' clock steps `after_s` into the run. The lab's own clock is steady."""

    def __init__(self, folder, step_s, after_s):
        super().__init__(folder, 3)
        self._step_s = step_s
        self._after_s = after_s

    def node_clock_s(self):
        return self.now_s() + (self._step_s if self.cluster.now_s > self._after_s else 0)


@pytest.mark.parametrize("step", sweep([(-3, 5), (3, 1), (-3, 3), (3, 5), (3, 7), (-3, 9)], (-3, 5)), ids=str)
def test_scenario_checks_each_restart_although_the_clock_steps(tmp_path, step):
    step_s, after_s = step

    facts, verdict = SteppingLab(tmp_path, step_s, after_s).verdict()

    assert verdict.ok, [check for check in verdict.checks if check.status != "pass"]
    checked = {check.name: check.checked for check in verdict.checks}
    assert checked["State survives restarts"] == sum(log.events[-1].process - 1 for log in facts.logs) == 7
