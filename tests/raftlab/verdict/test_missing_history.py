"""A run that should have had clients does not pass without their history."""

import pytest

from raftlab.verdict.check import check_run
from raftlab.verdict.checks import clients
from raftlab.verdict.reading.gather import gather
from tests.raftlab.verdict.verify_samples import Sample


@pytest.mark.parametrize(
    ("name", "content"),
    [
        pytest.param("situations.json", "{}", id="fault scenario"),
        pytest.param("experiment.json", '{"zero_ts": "2026-05-04T12:00:00Z"}', id="experiment"),
        pytest.param("repeat.txt", "make lab", id="run of the lab"),
        pytest.param("client.log", "Writing", id="workload"),
    ],
)
def test_collected_run_with_a_sign_of_clients_needs_a_history(tmp_path, name, content):
    Sample().write(tmp_path)
    (tmp_path / "history.jsonl").unlink()
    (tmp_path / "client.log").unlink()
    (tmp_path / "cluster").mkdir()
    (tmp_path / name).write_text(content)

    run = gather(tmp_path)

    assert check_run(run).result == "inconclusive"
    for check in (clients.acknowledged_writes, clients.linearizability):
        assert check(run).missing == ["history.jsonl is missing. Run the client with --history."]
