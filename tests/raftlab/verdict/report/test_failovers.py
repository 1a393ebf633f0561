"""Which fault the report names as the cause of an election."""

import pytest

from raftlab.verdict.facts import Fault
from raftlab.verdict.report.failovers import failovers_of
from tests.raftlab.verdict.report.faulty_samples import read, ts
from tests.raftlab.verdict.verify_samples import Sample


@pytest.mark.parametrize(("killed_s", "is_cause"), [(0.01, False), (4.0, True), (4.5, False)])
def test_only_a_fault_during_its_term_deposes_a_leader(tmp_path, killed_s, is_cause):
    """raft-0 wins term 1 after 0.01 s, and raft-1 wins term 2 at 4.36 s."""
    kill = Fault(ts(killed_s), "kill", nodes=("raft-0",), end_ts=ts(killed_s + 0.01))

    (failover,) = failovers_of(read(Sample(), tmp_path), [kill])

    assert (failover.fault is kill) == is_cause
