"""The report page in a real browser: a passed, a failed and a simulated run."""

from collections.abc import Iterator
from contextlib import contextmanager
from datetime import datetime
from pathlib import Path

import msgspec
import pytest
from click.testing import CliRunner
from playwright.sync_api import Browser, Page, sync_playwright

from raftlab.base.rules import FAULT_SCENARIO
from raftlab.cli.experiment import experiment
from raftlab.simulation.core.known_bugs import BUGS
from raftlab.simulation.core.run import CoreResult, run_plan
from raftlab.simulation.core.run_folder import write_run
from raftlab.verdict.check import check_run
from raftlab.verdict.facts import FaultScenario, Reached
from raftlab.verdict.reading.gather import gather
from raftlab.verdict.report.command import report
from raftlab.verdict.verdict import Violation, of
from tests.raftlab.verdict.report.faulty_samples import put, ts
from tests.raftlab.verdict.verify_samples import Sample
from tests.support.browser import launch_chromium, watch

pytestmark = [pytest.mark.processes, pytest.mark.browser]

# The strip at the bottom of the timeline, which marks the visible period.
OVERVIEW = """(() => {
    const strip = Object.assign(document.createElement("canvas"), { width: timeline.width, height: 18 });
    strip.getContext("2d").drawImage(timeline, 0, 22 - timeline.height);
    return strip.toDataURL();
})()"""


def elects_incomplete_leader(result: CoreResult) -> bool:
    return bool(result.violation and result.violation.rule == "Leader Completeness")


@pytest.fixture(scope="module")
def pages(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Path]:
    """The page of each run."""
    folders = {name: tmp_path_factory.mktemp(name) for name in ("passed", "failed", "simulated")}
    sample = Sample()
    sample.write(folders["passed"])
    sample.logs["raft-1"][8].update(digest="0123456789abcdef")
    sample.write(folders["failed"])
    bug = next(bug for bug in BUGS if bug.name == "counts_votes_by_message")
    runs = (run_plan(bug.plan(seed), bug.inject) for seed in range(24, 200))  # from the first that fits today
    result, world = next(run for run in runs if elects_incomplete_leader(run[0]))
    write_run(folders["simulated"], world, result.violation)
    for folder in folders.values():
        written = CliRunner().invoke(report, [str(folder)])
        assert written.exit_code == 0, written.output
    return {name: folder / "report.html" for name, folder in folders.items()}


@pytest.fixture(scope="module")
def chromium() -> Iterator[Browser]:
    with sync_playwright() as playwright, launch_chromium(playwright) as started:
        yield started


@contextmanager
def new_tab(chromium: Browser, width: int, height: int, is_mobile: bool = False) -> Iterator[Page]:
    with chromium.new_context(viewport={"width": width, "height": height}, is_mobile=is_mobile) as context:
        problems = watch(context, lambda address: address.endswith("/report.html"))
        yield context.new_page()
    assert problems == []


@pytest.fixture
def tab(chromium: Browser) -> Iterator[Page]:
    with new_tab(chromium, 1366, 1000) as opened:
        yield opened


@pytest.fixture
def phone(chromium: Browser) -> Iterator[Page]:
    with new_tab(chromium, 360, 740, is_mobile=True) as opened:
        yield opened


def open_timeline(tab: Page, page: Path) -> None:
    tab.goto(page.as_uri())
    tab.dispatch_event("[data-view=run]", "click")


def moment(tab: Page) -> str:
    return tab.text_content("#moment")


def first_violation(page: Path) -> str:
    """What the checker says about the first violation of a run."""
    return check_run(gather(page.parent)).violations[0].what


def drawing(tab: Page) -> str:
    return tab.evaluate(
        "new Promise(done => requestAnimationFrame(() => setTimeout(done))).then("
        "() => document.getElementById('timeline').toDataURL())"
    )


@pytest.mark.parametrize(("run", "result"), [("passed", "Passed"), ("failed", "Failed"), ("simulated", "Failed")])
def test_page_opens_and_zooms(tab: Page, pages: dict[str, Path], run: str, result: str) -> None:
    open_timeline(tab, pages[run])
    assert tab.evaluate("document.documentElement.dataset.ready") == "true"
    assert result in tab.evaluate("document.querySelector('h1').textContent")
    tab.keyboard.press("0")
    whole = drawing(tab)
    tab.keyboard.press("+")
    assert drawing(tab) != whole
    tab.keyboard.press("0")
    assert drawing(tab) == whole


def test_page_begins_with_the_clients_in_an_old_cluster(tab: Page, tmp_path: Path) -> None:
    """An experiment on Kubernetes takes seconds, and the logs of the cluster may cover hours."""
    sample = Sample()
    started_s = datetime.fromisoformat(sample.logs["raft-0"][0]["ts"]).timestamp()
    call_ns = round((started_s + 7) * 1e9)
    sample.operations = [msgspec.structs.replace(sample.operations[0], call=call_ns, return_=call_ns + 10**6)]
    assert CliRunner().invoke(report, [str(sample.write(tmp_path))]).exit_code == 0
    open_timeline(tab, tmp_path / "report.html")
    shown = drawing(tab)
    tab.keyboard.press("0")
    assert drawing(tab) != shown


def test_page_opens_at_the_fault(tab: Page, tmp_path: Path) -> None:
    sample = Sample()
    killed = next(line for line in sample.logs["raft-2"] if line["event"] == "vote_granted")["ts"]
    fault = {"ts": killed, "end_ts": killed, "action": "pause", "nodes": ["raft-1"]}
    (sample.write(tmp_path) / "faults.jsonl").write_bytes(msgspec.json.encode(fault))
    (tmp_path / "experiment.json").write_bytes(msgspec.json.encode({"zero_ts": killed}))
    assert CliRunner().invoke(report, [str(tmp_path)]).exit_code == 0
    open_timeline(tab, tmp_path / "report.html")
    assert moment(tab).startswith("0.000 s")
    assert moment(tab).endswith("pause raft-1")
    shown = drawing(tab)
    tab.keyboard.press("0")
    assert drawing(tab) != shown


def test_page_opens_after_the_faults_of_earlier_labs(tab: Page, tmp_path: Path) -> None:
    """A converging run keeps the nodes, whose logs still have those faults."""
    earlier = {"ts": ts(1), "end_ts": ts(1.5), "action": "pause", "nodes": ["raft-1"]}
    own = {"ts": ts(6), "end_ts": ts(6.5), "action": "pause", "nodes": ["raft-2"]}
    (Sample().write(tmp_path) / "situations.json").write_bytes(msgspec.json.encode(FaultScenario(ts(5), ts(8))))
    (tmp_path / "faults.jsonl").write_bytes(msgspec.json.Encoder().encode_lines([earlier, own]))
    assert CliRunner().invoke(report, [str(tmp_path)]).exit_code == 0

    open_timeline(tab, tmp_path / "report.html")
    assert moment(tab).endswith("pause raft-2")


def test_simulated_violation_shows_the_logs_and_no_date(tab: Page, pages: dict[str, Path]) -> None:
    tab.goto(pages["simulated"].as_uri())
    text = tab.evaluate("document.body.innerText")
    assert ("2000-01-01" in text, "UTC" in text, "Simulated run" in text) == (False, False, True)
    assert tab.evaluate("document.querySelectorAll('.logs td.committed').length") > 0


def test_arrow_keys_select_neighboring_events(tab: Page, pages: dict[str, Path]) -> None:
    open_timeline(tab, pages["passed"])
    tab.keyboard.press("ArrowLeft")  # from the fault to an event
    first = moment(tab)
    tab.keyboard.press("ArrowRight")
    assert moment(tab) != first
    tab.keyboard.press("ArrowLeft")
    assert moment(tab) == first


def test_button_jumps_to_first_violation(tab: Page, pages: dict[str, Path]) -> None:
    open_timeline(tab, pages["simulated"])
    tab.keyboard.press("ArrowLeft")
    assert tab.evaluate("scrollY") == 0
    tab.dispatch_event("[data-action=violation]", "click")
    shown = moment(tab)
    assert first_violation(pages["simulated"]) in shown
    assert shown.startswith(f"{float(tab.evaluate('location.hash').removeprefix('#t=')):.3f} s")


def test_back_button_returns_to_the_last_situation_or_view(tab: Page, pages: dict[str, Path]) -> None:
    shown = "document.querySelector('#run-view').hidden ? document.querySelector('.stories > :checked').id : 'timeline'"
    tab.goto(pages["failed"].as_uri())
    visited = []
    for selector in (*[".stories > input:not(:checked)"] * 2, "[data-view=run]", "[data-view=stories]"):
        visited.append(tab.evaluate(shown))
        tab.dispatch_event(f"{selector}", "click")
        tab.keyboard.press("ArrowLeft")  # a step on the timeline adds no entry
    for expected in reversed(visited):
        tab.evaluate("new Promise(done => { addEventListener('hashchange', () => done(true)); history.back() })")
        assert tab.evaluate(shown) == expected


def test_link_zooms_to_the_violation(tab: Page, pages: dict[str, Path]) -> None:
    open_timeline(tab, pages["simulated"])
    tab.dispatch_event("[data-action=violation]", "click")
    jumped = drawing(tab)
    at = float(tab.evaluate("location.hash").removeprefix("#t="))
    tab.keyboard.press("0")
    assert drawing(tab) != jumped
    tab.evaluate("history.replaceState(null, '', '#')")  # an equal address would cause no event
    link = f"location.hash = '#t={int(at * 1000) / 1000:.3f}'"
    tab.evaluate(f"new Promise(done => {{ addEventListener('hashchange', () => done(true)); {link} }})")
    assert first_violation(pages["simulated"]) in moment(tab)
    assert drawing(tab) == jumped
    assert tab.evaluate("document.querySelectorAll('#around .evidence').length") > 0


def test_arrow_keys_reach_the_violation(tab: Page, pages: dict[str, Path]) -> None:
    """It is the last event of the run, though no node logs it."""
    open_timeline(tab, pages["simulated"])
    tab.dispatch_event("[data-action=violation]", "click")
    current = "document.querySelector('#around [aria-current]')"
    assert tab.evaluate(f"{current}.className") == "evidence"
    violation = tab.evaluate(f"{current}.textContent")
    tab.keyboard.press("ArrowLeft")
    assert tab.evaluate(f"{current}.textContent") != violation
    tab.keyboard.press("ArrowRight")
    assert tab.evaluate(f"{current}.textContent") == violation


def test_toolbar_stays_visible_beside_the_events(tab: Page, pages: dict[str, Path]) -> None:
    open_timeline(tab, pages["failed"])
    tab.evaluate("document.body.style.paddingBottom = '100vh'; document.getElementById('around').scrollIntoView()")
    assert tab.evaluate("scrollY") > 0
    assert abs(tab.evaluate("document.querySelector('.bar').getBoundingClientRect().top")) < 1


def test_filter_limits_events_to_a_node(tab: Page, pages: dict[str, Path]) -> None:
    open_timeline(tab, pages["passed"])
    tab.select_option("#filter-node", "1")
    listed = "[...new Set([...document.querySelectorAll('#around strong')].map(one => one.textContent))]"
    assert tab.evaluate(listed) == ["raft-1"]


def test_click_selects_an_operation(tab: Page, tmp_path: Path) -> None:
    sample = Sample()
    sample.operations = [put("a", 1.5, 7.5)]
    assert CliRunner().invoke(report, [str(sample.write(tmp_path))]).exit_code == 0
    open_timeline(tab, tmp_path / "report.html")
    tab.evaluate("document.getElementById('more').click()")
    place = (
        "(() => { const box = document.getElementById('timeline').getBoundingClientRect();"
        " const label = [...document.querySelectorAll('.label')].find(one => one.textContent.startsWith('Requests'));"
        " return [box.left, box.width, label.getBoundingClientRect().top + 28]; })()"
    )
    tab.evaluate("document.getElementById('timeline').scrollIntoView()")
    details = "document.getElementById('details').textContent"
    assert "invoked at" not in tab.evaluate(details)
    for _ in range(6):  # until the operation begins before the visible period
        tab.keyboard.press("+")
    drawing(tab)
    visible = tab.evaluate(OVERVIEW)
    left, width, top = tab.evaluate(place)
    tab.mouse.click(left + width / 4, top)
    assert "invoked at" in tab.evaluate(details)
    drawing(tab)
    assert tab.evaluate(OVERVIEW) == visible


def test_all_sections_are_open_only_while_printing(tab: Page, pages: dict[str, Path]) -> None:
    open_timeline(tab, pages["passed"])
    for event, is_shown in (("beforeprint", True), ("afterprint", False)):
        tab.evaluate(f"dispatchEvent(new Event('{event}'))")
        text = tab.evaluate("document.body.innerText")
        assert [part in text for part in ("Election Safety", "p99", "RESULT: passed")] == [is_shown] * 3


def test_situation_leads_to_its_period_and_fits_on_a_phone(phone: Page, tmp_path: Path) -> None:
    reached = Reached(
        "a kill", "raft-1 took over", (), ts(4), ts(5), action="Killed the leader.", duty="Elect another."
    )
    scenario = FaultScenario(ts(2), ts(8), reached=[reached])
    (Sample().write(tmp_path) / "situations.json").write_bytes(msgspec.json.encode(scenario))
    assert CliRunner().invoke(report, [str(tmp_path)]).exit_code == 0

    phone.goto((tmp_path / "report.html").as_uri())
    assert phone.evaluate("document.documentElement.scrollWidth") == 360
    assert phone.evaluate("document.querySelector('.picture').getBoundingClientRect().bottom") < 740

    phone.dispatch_event(".stories button", "click")
    assert moment(phone).startswith("2.000 s")  # after the scenario began


def test_answer_and_picture_fit_on_a_projector(
    chromium: Browser, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    CliRunner().invoke(experiment, ["run", "split-votes", "--link", "run"])
    with new_tab(chromium, 1280, 720) as projector:
        projector.goto((tmp_path / "run" / "report.html").as_uri())
        picture = "document.querySelector(':checked + label + section .picture')"
        assert 0 < projector.evaluate(f"{picture}.getBoundingClientRect().bottom") <= 720


def test_one_story_is_shown_at_a_time(tab: Page, pages: dict[str, Path]) -> None:
    shown = "[...document.querySelectorAll('.title, canvas')].filter(one => one.offsetWidth).map(one => one.innerText)"
    tab.goto(pages["passed"].as_uri())
    assert tab.evaluate(shown) == ["The first election"]
    tab.dispatch_event("[for=choice-2]", "click")
    assert tab.evaluate(shown) == ["Delay raft-2"]


def test_selected_violation_shows_code_and_no_markup(tab: Page, tmp_path: Path) -> None:
    crash = of(FAULT_SCENARIO, Violation(ts=ts(3), node="raft-0", what="It printed `<b>x</b>` and a`b`c."))
    scenario = FaultScenario(ts(2), ts(3), violations=[crash])
    (Sample().write(tmp_path) / "situations.json").write_bytes(msgspec.json.encode(scenario))
    assert CliRunner().invoke(report, [str(tmp_path)]).exit_code == 0

    open_timeline(tab, tmp_path / "report.html")
    assert moment(tab).endswith("It printed <b>x</b> and a`b`c.")
    assert tab.evaluate("document.querySelector('#moment code').textContent") == "<b>x</b>"


def test_labels_fit_on_a_phone(phone: Page, pages: dict[str, Path]) -> None:
    clipped = "[...labels.children].filter(label => label.scrollHeight > label.clientHeight).map(row => row.innerText)"
    open_timeline(phone, pages["passed"])
    assert phone.evaluate(clipped) == []
    assert phone.evaluate("timeline.clientWidth") > 300
    assert phone.evaluate("document.documentElement.scrollWidth") == 360
