"""An experiment that needs a feature which a student's Raft lacks is not covered, instead of failing."""

import pytest

from raftlab.cli.experiment_selection import select
from raftlab.cli.platforms import PLATFORMS, options_of
from tests.raftlab.learning.rafts import generated_designs

CHANGE_MEMBERS = ("grow-to-five", "leader-removed", "member-added-during-partition")


@pytest.mark.parametrize("place", [place for place, kind in PLATFORMS.items() if "raft" in options_of(kind)])
@pytest.mark.parametrize(
    ("implemented", "absent", "names"),
    [
        ("HAS_SNAPSHOTS", "membership changes (lesson 7)", CHANGE_MEMBERS),
        ("CHANGES_MEMBERS", "snapshots (lesson 6)", ("snapshot-catch-up",)),
    ],
)
def test_only_experiments_that_need_an_absent_feature_are_left_out(place, implemented, absent, names, tmp_path):
    file = generated_designs.write({**generated_designs.PLAIN, implemented: True}, tmp_path)

    selection = select("all", place, PLATFORMS[place](raft=file))

    reasons = {name: why for name, why in selection.impossible.items() if file.name in why}
    assert reasons == dict.fromkeys(names, f"{file.name} does not implement {absent}.")
    assert "stale-leader-read" in selection.chosen, "without on_read, the node reads through the log"
