"""A moment means the same in every notation."""

import datetime
import json
import re

import pytest

from raftlab.clusters.log_command.sources import read_folder
from raftlab.verdict.inferences.coverage import cover
from raftlab.verdict.inferences.late_elections import late_elections
from raftlab.verdict.parsers.timestamps import in_utc
from raftlab.verdict.reading.gather import FAULTS_FILE, gather, read_faults
from tests.raftlab.verdict.verify_samples import Sample

NOON = "2031-05-04T12:00:00.000000Z"


@pytest.mark.parametrize(
    "ts",
    [
        NOON,
        "2031-05-04T07:00:00.000000-05:00",
        "2031-05-05T01:45:00+1345",
        "2031-05-04T12:00:00Z",
        "2031-05-04T12:00:00.000000001Z",
        "2031-05-04 12:00:00",
    ],
)
def test_every_notation_becomes_that_of_the_nodes(ts):
    assert in_utc(ts) == NOON


@pytest.mark.parametrize("text", ["", "noon", "2031-13-04T12:00:00Z", "0001-01-01T00:00:00+01:00"])
def test_other_text_is_kept(text):
    assert in_utc(text) == text


@pytest.mark.parametrize("hours", [-5, 9])
def test_logs_with_an_offset_describe_the_same_run(tmp_path, hours):
    folder = Sample().write(tmp_path)
    zone = datetime.timezone(datetime.timedelta(hours=hours))

    def described():
        run = gather(folder)
        return cover(run), [line.ts for line in late_elections(run)], read_folder(folder)

    def shifted(found):
        return datetime.datetime.fromisoformat(found[0]).astimezone(zone).isoformat()

    expected = described()
    logs = {path: re.subn(r"\d{4}-[\d-]+T[\d:.]+Z", shifted, path.read_text()) for path in folder.glob("*.log")}
    for path, (text, _) in logs.items():
        path.write_text(text)

    assert any(count for _, count in logs.values())
    assert described() == expected


def test_faults_are_ordered_by_their_moments(tmp_path):
    faults = [{"ts": "2031-05-04T08:00:00-05:00", "action": "pause"}, {"ts": NOON, "action": "kill"}]
    (tmp_path / FAULTS_FILE).write_text("\n".join(map(json.dumps, faults)))

    assert [fault.ts for fault in read_faults(tmp_path)] == [NOON, "2031-05-04T13:00:00.000000Z"]
