"""The steps begin only after the writes that the verdict will demand."""

from raftlab.experiments.judging.situations import Limits
from raftlab.experiments.run import warm_up
from tests.raftlab.experiments.operations import put
from tests.raftlab.experiments.test_non_voters import Joining


def test_write_counts_only_once_the_clock_of_the_lab_has_reached_it():
    platform = Joining(voters_s=0)
    platform.active = []
    platform.limits = Limits(warm_up_writes=30)
    platform.operations = [put("n1", 2.0)] * 30  # the clients' clock is ahead of the lab's estimate

    began_s = warm_up(platform)

    assert len([*platform.seen().acknowledged(end_s=began_s)]) >= 30
