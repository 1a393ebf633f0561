"""The verdicts on recorded runs of real servers, by ID and without a clock.

Each folder in the archive has observed.json and history.jsonl of one run; table.py describes the servers.
"""

import tarfile
from pathlib import Path

import msgspec
import pytest

from raftlab.experiments.judging.judge import check, verdict
from raftlab.experiments.run_folder import RECORD_FILE, ObservedFile
from raftlab.verdict.histories.anomalies import Anomalies
from raftlab.verdict.reading.gather import gather

ARCHIVE = Path(__file__).with_name("recorded-runs.tar.xz")


@pytest.mark.parametrize(
    ("name", "result", "missed", "findings"),
    [
        ("postgres-leader-killed", "inconclusive", ["reach: failover"], set()),
        ("postgres-leader-paused", "passed", [], set()),
        ("postgres-majority-paused", "passed", [], set()),
        ("postgres-power-failure", "passed", [], set()),
        ("postgres-fsync-off", "failed", [], {"lost-write"}),
        ("etcd-stale-leader-read", "passed", [], set()),
        ("hashicorp-without-snapshot", "inconclusive", ["reach: snapshot_catch_up"], set()),
        ("hashicorp-discards-snapshots", "failed", [], {"lost-write"}),
    ],
)
def test_verdict_of_a_recorded_run(tmp_path, name, result, missed, findings):
    with tarfile.open(ARCHIVE) as archive:
        archive.extractall(
            tmp_path, [member for member in archive if member.name.partition("/")[0] == name], filter="data"
        )
    record = msgspec.json.decode((tmp_path / name / RECORD_FILE).read_bytes(), type=ObservedFile)
    record.observed.evidence.histories = gather(tmp_path / name).histories
    results = check(record.experiment, record.observed, record.time_factor)
    lost = Anomalies(record.observed.evidence.histories).lost_writes()
    assert verdict(results) == result
    assert [result.expectation for result in results if result.status == "inconclusive"] == missed
    assert {finding.id for finding in (*lost, *(found for result in results for found in result.findings))} == findings
