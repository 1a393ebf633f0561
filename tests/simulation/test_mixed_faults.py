"""The default seeds of the mixed random runs reach the rare states. `pytest -s` prints how often."""

from collections import Counter, defaultdict

import pytest

from raftlab.learning.lessons.features import MEMBERSHIP
from raftlab.learning.lessons.lab import Lab, Scenario
from raftlab.learning.runtime.kinds import as_program
from raftlab.learning.runtime.load import load
from raftlab.safety.mixed_faults import SEEDS, MixedFaults
from raftlab.simulator.liveness import COMMIT_S_MAX
from tests.simulation import designs, generated_designs

pytestmark = pytest.mark.grader

SLOW_DESIGN = {**generated_designs.PLAIN, "HAS_READS": True, "HAS_SNAPSHOTS": True, "CHANGES_MEMBERS": True}
STATES = {
    "a crash within a call",
    "a restart with only a snapshot",
    "a restart with a snapshot and later entries",
    "a restart with a change of members in the log",
    "a restart of a majority with only snapshots",
    "a restart of all just after a snapshot",
    "a restart of all just after a change of members",
    "a deleted configuration",
    "an installed snapshot",
    "a replaced disk",
    "a leader that removes itself",
    "a leader that leads again after losing entries",
}
REACHED_MIN = 2
JUST_AFTER_S = 0.05


def states_of_one_server(name, lines):
    has_led = has_lost_entries = False
    led_term = configuration_index = 0

    for what, fields in lines:
        match what:
            case "crashed" if fields.startswith("at stage"):
                yield "a crash within a call"
            case "node_started":
                has_led = has_lost_entries = False  # stale state does not survive a restart
                if has_only_a_snapshot(fields):
                    yield "a restart with only a snapshot"
                elif fields["snapshot_index"]:
                    yield "a restart with a snapshot and later entries"
                if fields["snapshot_index"] < configuration_index <= fields["last_log_index"]:
                    yield "a restart with a change of members in the log"
            case "log_truncated":
                has_lost_entries = has_led
                if fields["first_index"] <= configuration_index:
                    yield "a deleted configuration"
            case "membership_changed":
                configuration_index = fields["index"]
                if has_led and fields["term"] == led_term and name not in fields["voters"]:
                    yield "a leader that removes itself"
            case "became_leader":
                if has_lost_entries:
                    yield "a leader that leads again after losing entries"
                has_led, has_lost_entries, led_term = True, False, fields["term"]
            case "snapshot_installed":
                yield "an installed snapshot"
            case "disk_replaced":
                yield "a replaced disk"


def has_only_a_snapshot(started):
    return 0 < started["snapshot_index"] == started["last_log_index"]


def simultaneous_restarts(world):
    starts = defaultdict(list)
    for at_s, _, what, details in world.trace:
        if what == "node_started":
            starts[at_s].append(details[0])

    for restart_s, started in starts.items():
        if 2 * sum(map(has_only_a_snapshot, started)) > len(world.servers):
            yield "a restart of a majority with only snapshots"
        if len(started) < len(world.servers):
            continue

        # A server also logs its members when it starts.
        recent = {what for at_s, _, what, _ in world.trace if 0 < restart_s - at_s < JUST_AFTER_S}
        if "snapshot_taken" in recent:
            yield "a restart of all just after a snapshot"
        if "membership_changed" in recent and "node_started" not in recent:
            yield "a restart of all just after a change of members"


def reached_states(program, seed):
    lab = Lab(program, MEMBERSHIP, Scenario("MixedFaults", "", "", run=None, seed=seed, agree_s=COMMIT_S_MAX))
    run = MixedFaults(lab, has_snapshots=True, changes_members=True)
    run.play()

    yield from simultaneous_restarts(run.world)
    for name in run.world.servers:
        lines = [(what, details[0]) for _, place, what, details in run.world.trace if place == name]
        yield from states_of_one_server(name, lines)


@pytest.mark.nightly
@pytest.mark.parametrize("design", [None, SLOW_DESIGN], ids=["the example", "a slow design"])
def test_default_seeds_reach_each_rare_state(design, tmp_path):
    program = as_program(load(generated_designs.write(design, tmp_path) if design else designs.SOLUTION))

    counts = Counter(state for seed in SEEDS for state in reached_states(program, seed))

    print(*(f"\n{counts[state]:4} {state}" for state in sorted(STATES)))
    assert {state for state, count in counts.items() if count >= REACHED_MIN} == STATES
