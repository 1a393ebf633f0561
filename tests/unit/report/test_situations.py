"""Situations in made-up runs and in those of released versions. test_lab_report.py has the lab's own."""

import pytest
from msgspec.structs import replace

from raftlab.checker.check import check_run
from raftlab.checker.facts import FaultScenario, Reached
from raftlab.checker.reading.gather import gather
from raftlab.checker.times import to_unix_s
from raftlab.history import Operation
from raftlab.report.page import render
from tests.released import extract
from tests.unit.report.faulty_samples import ts
from tests.unit.report.pages import rows_of, text_of
from tests.unit.verify_samples import Sample


def put(client, call_s, return_s):
    call, return_ = (at_s and round(to_unix_s(ts(at_s)) * 1e9) for at_s in (call_s, return_s))
    result = "ok" if return_ else "unknown"
    return Operation(
        client=client, id=call, op="put", key="k", value=str(call), call=call, return_=return_, result=result
    )


def page_of(folder, operations, **scenario):
    sample = Sample()
    sample.operations = operations
    run = replace(gather(sample.write(folder)), fault_scenario=FaultScenario(ts(2), ts(3.5), **scenario))
    return render(folder, run, check_run(run))


def test_client_that_retries_is_still_waiting(tmp_path):
    operations = [put("a", 2.1, None), put("b", 2.2, None), put("a", 3.1, 3.4)]
    page = page_of(tmp_path, operations, reached=[Reached("x", "y", (), ts(2), ts(3))])
    assert rows_of(page, "situations")[1].endswith("Up to 1.3 s (1 request). 1 request never succeeded. not served")


def test_client_scenario_follows_with_its_fault(tmp_path):
    operations = [put("a", 3.6, 3.7), put("a", 4.0, 4.4)]
    page = page_of(tmp_path, operations, reached=[Reached("x", "y", (), ts(2), ts(3))])

    _, idle, client = rows_of(page, "situations")
    assert idle.endswith("No requests began. –")  # noqa: RUF001
    assert client.startswith("The client's scenario 1.600 s to 2.400 s")  # counted from the first fault
    assert "Ran the steps in the client log. raft-0 was killed at 2.300 s" in client
    assert client.endswith("raft-1 won term 2 at 2.360 s. Waits Up to 400.0 ms (2 requests). 400.0 ms")


def test_timeline_comes_before_the_situations(tmp_path):
    page = page_of(tmp_path, [], reached=[Reached("x", "y", (), ts(2), ts(3))])
    assert page.index("<h1>") < page.index('id="timeline"') < page.index('id="situations"') < page.index('id="faults"')


def test_request_after_an_election_does_not_hide_the_outage(tmp_path):
    operations = [put("a", 3.6, 3.7), put("a", 4.5, 4.51)]
    page = page_of(tmp_path, operations, reached=[Reached("x", "y", (), ts(4), ts(5))])
    assert "Up to 10.0 ms (1 request). Clients sent nothing for 800.0 ms before" in rows_of(page, "situations")[1]


def test_scenario_that_reached_nothing_says_why(tmp_path):
    page = page_of(tmp_path, [], missed=["The scenario did not run to its end."])
    assert text_of(page, "situations").endswith("The scenario did not run to its end.")


@pytest.mark.slow
@pytest.mark.parametrize("version", ["ec09934", "ea85944", "23e9ff46", "a5a3668f", "fb44c36f"])
def test_released_run_shows_its_faults_uncollapsed(tmp_path, version):
    folder = extract(f"{version}-run", tmp_path)
    run = gather(folder)
    page = render(folder, run, check_run(run))

    assert text_of(page, "faults").startswith("Faults and leader changes")
    if version == "fb44c36f":  # it has situations, but not their times
        assert "Repair of a diverged log raft-1 deleted its entries 5735 to 5747." in text_of(page, "situations")
    else:
        assert 'id="situations"' not in page
