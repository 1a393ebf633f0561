"""Random plans find every known bug that is injected. Without the bug, the same plan passes."""

import pytest

from raftlab.simulation.core.known_bugs import BUGS, CAUGHT, DOCUMENT, find, table
from raftlab.simulation.core.server import no_bug
from tests.support.sampling import sweep

LIVENESS_RULES = {15, 30, 32, 33, 34, 37}  # breaking them loses nothing: the cluster stands still
NO_PROGRESS = "TooSlowError: "
LIKELY_SEEDS = {  # they only shorten the search, which continues with the other seeds
    "an_empty_disk_founds_a_cluster": 5,
    "counts_votes_by_message": 24,
    "membership_outlives_its_entry": 9,
    "short_timeouts_on_slow_disks": 7,
    "snapshot_keeps_a_log_that_differs": 6,
}
RULES = {1, 2, 3, 4, 5, 6, 9, 13, 15, 16, 17, 19, 20, 21, 22, 24, 29, 30, 31, 32, 33, 34, 36, 37, 38}


@pytest.mark.parametrize("bug", sweep(BUGS, *BUGS[:2]), ids=lambda bug: bug.name)
def test_an_injected_bug_is_caught(bug):
    seed, failure = find(bug, LIKELY_SEEDS.get(bug.name, 1))
    print(f"seed {seed}: {failure}")
    expected = NO_PROGRESS if bug.rule in LIVENESS_RULES else CAUGHT
    assert failure.startswith(expected), "the bug broke more than its rule"
    assert bug.run(seed, no_bug) == "", "the same seed fails without the bug"


def test_every_rule_of_the_list_is_broken_once():
    assert {bug.rule for bug in BUGS} == RULES


def test_the_document_lists_the_bugs():
    assert table() + "\n" in DOCUMENT.read_text(), "run: python -m raftlab.simulation.core.known_bugs"
