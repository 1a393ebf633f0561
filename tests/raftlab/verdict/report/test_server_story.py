"""The story of a system under test has the outage that its clients saw, and its lines about elections."""

import pytest
from msgspec.structs import replace

from raftlab.verdict.check import check_run
from raftlab.verdict.facts import Fault
from raftlab.verdict.reading.gather import gather
from raftlab.verdict.report.foreign import LINES_MAX, election_topic
from raftlab.verdict.report.server_story import tell
from raftlab.verdict.report.timeline import build_timeline
from tests.raftlab.verdict.report.faulty_samples import put, ts
from tests.raftlab.verdict.verify_samples import Sample

SLOW_READ = 'read-only range request with result "error:etcdserver: leader changed" took too long'


def account_of(folder, writes=((1.8, 1.9),), printed=()):
    """n1 is partitioned from 2 s to 4 s."""
    sample = Sample()
    sample.operations = [replace(put("a", *times), node="n1") for times in writes]
    run = gather(sample.write(folder))
    output = folder / "n1.out"
    output.write_text("".join(f"{ts(3)} {text}\n" for text in printed))
    isolation = Fault(ts(2), "partition", nodes=("n1",), end_ts=ts(4))
    run = replace(run, logs=[], outputs={"n1": output}, faults=[isolation], zero_ts=ts(0))

    verdict = check_run(run)
    timeline = build_timeline(folder, run, verdict)
    return tell(run, verdict, timeline, (timeline.zero + 2, timeline.zero + 5))


@pytest.mark.parametrize(
    ("later", "told"),
    [
        ([(2.1, None), (3.2, 3.3), (4.0, 4.1)], "was 1.4 s, from 1.900 s to 3.300 s, in which clients sent 2 writes."),
        ([(2.1, None), (4.9, None)], "was at least 3.0 s, from 1.900 s to 4.900 s, in which clients sent 2 writes."),
    ],
)
def test_outage_lasts_from_one_acknowledgment_to_the_next(tmp_path, later, told):
    assert account_of(tmp_path, [(0.1, 0.2), (1.8, 1.9), *later]).sentences[0].endswith(told)


def test_longer_outage_after_the_fault_does_not_hide_the_failover(tmp_path):
    longest, first, *_ = account_of(tmp_path, [(1.8, 1.9), (2.1, 3.0), (3.9, 4.0), (4.1, 7.0)]).sentences
    assert "from 4.000 s to 7.000 s" in longest
    assert first == "Before that, no write was acknowledged from 1.900 s to 3.000 s."


def test_time_after_the_last_request_is_no_outage(tmp_path):
    assert "longest time" not in " ".join(account_of(tmp_path).sentences)


def test_election_is_quoted_among_many_warnings_and_repeats(tmp_path):
    attempts = [f"became candidate at term {term}" for term in range(3, 12)]
    printed = [*[SLOW_READ] * 6, *attempts, "became leader at term 11", *[SLOW_READ] * LINES_MAX]
    quoted = [quote.text for quote in account_of(tmp_path, printed=printed).quotes]
    assert quoted == ["printed: became candidate at term 3", "printed: became leader at term 11"]


def test_other_lines_are_quoted_if_none_is_about_an_election(tmp_path):
    assert [quote.text for quote in account_of(tmp_path, printed=["disk full"]).quotes] == ["printed: disk full"]


@pytest.mark.parametrize("text", ["entering leader state", "promoted self to leader", "+vote-for-leader", "Soy líder"])
def test_wording_of_an_election(text):
    assert election_topic(text) is not None


@pytest.mark.parametrize("text", ["selected 3 rows", "not the leader", "voters=(1 2)", "won't retry", "pivot"])
def test_wording_of_something_else(text):
    assert election_topic(text) is None
