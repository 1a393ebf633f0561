"""The pytest plugin that sorts the tests into levels and features, and prints the summary of `make test`.

1. `make test` runs the `fast` tests: those in SIMULATED_FOLDERS or with the marker `smoke`, unless they have a marker
   in NOT_FAST. So does pytest without a path and without `-m`.
2. `.ci/run` adds those that are not `nightly`.
3. `make test-all` adds the rest.
"""

import collections
import gc
import textwrap
from collections.abc import Generator
from pathlib import Path

import pytest

SIMULATED_FOLDERS = ("tests/unit/", "tests/simulation/", "tests/chart/")
LANGUAGES = {"go", "java", "node", "rust", "typescript"}
OTHER_PROGRAMS = {"actionlint", "browser", "databases", "etcd", "firefox", "kind", "prometheus", *LANGUAGES}
NOT_FAST = {"slow", "nightly", *OTHER_PROGRAMS}

MARKER_OF_FOLDER = {
    **dict.fromkeys(SIMULATED_FOLDERS, "simulated"),
    **dict.fromkeys(("tests/unit/core/", "tests/unit/requests/"), "quick"),
    "tests/kind/": "kind",
}
FEATURE_OF_FOLDER = {  # a test elsewhere names its feature itself
    "tests/ansible/": "playbooks",
    "tests/chart/": "chart",
    "tests/drills/": "drills",
    "tests/machines/": "packaging",
    "tests/servers/": "servers",
    "tests/simulation/nodes/": "engine",
    "tests/site/": "site",
}

ADDED_BY_TEST_ALL = (
    "more seeds, scenarios and injected bugs, more tests on real nodes, the grader in every language, the drills, the "
    "playbooks, installations, the web page, the lab on kind, and the linters for YAML, Ansible and JavaScript"
)
COLUMNS = 80
ALLOCATIONS_PER_COLLECTION = 20_000  # the simulators allocate many short-lived objects


def is_fast(test_id: str, markers: set[str]) -> bool:
    return (test_id.startswith(SIMULATED_FOLDERS) or "smoke" in markers) and not markers & NOT_FAST


def pytest_configure(config: pytest.Config) -> None:
    if config.args_source == config.ArgsSource.TESTPATHS and not config.option.markexpr:
        config.option.markexpr = "fast"
        config.option.reportchars = "fE"  # the summary has the skipped tests


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """With `-m fast`, do not import the modules that cannot have a fast test. None leaves the decision to pytest."""
    if config.option.markexpr != "fast" or not collection_path.match("test_*.py"):
        return None

    is_in_fast_folder = any(collection_path.is_relative_to(config.rootpath / folder) for folder in SIMULATED_FOLDERS)
    return None if is_in_fast_folder or b"mark.smoke" in collection_path.read_bytes() else True


@pytest.hookimpl(wrapper=True)
def pytest_collection() -> Generator[None, object, object]:
    """Hide the collected tests from the garbage collector, which would scan them again and again."""
    gc.disable()
    try:
        return (yield)
    finally:
        gc.freeze()
        gc.set_threshold(ALLOCATIONS_PER_COLLECTION)
        gc.enable()


@pytest.hookimpl(tryfirst=True)  # before pytest applies `-m`
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    for item in items:
        for folder, marker in (*MARKER_OF_FOLDER.items(), *FEATURE_OF_FOLDER.items()):
            if item.nodeid.startswith(folder):
                item.add_marker(marker)

        if is_fast(item.nodeid, {marker.name for marker in item.iter_markers()}):
            item.add_marker("fast")

    # These are the longest tests. At the end of a parallel run, the last of them would run alone.
    items.sort(key=lambda item: not item.nodeid.startswith("tests/machines/"))


def pytest_runtest_setup(item: pytest.Item) -> None:
    """Fail a slow test that `pytest -m FEATURE` would never run."""
    markers = {marker.name for marker in item.iter_markers()}
    if markers & {"fast", "creates_lab"}:
        return

    features = [line.partition(":")[0] for line in item.config.getini("markers") if "(feature)" in line]
    if markers.isdisjoint(features):
        pytest.fail(f"A slow test needs the marker of its feature. Add one of {', '.join(features)}.", pytrace=False)


@pytest.hookimpl(wrapper=True, tryfirst=True)  # so that the summary follows pytest's own
def pytest_sessionfinish(session: pytest.Session) -> Generator[None]:
    yield

    config = session.config
    is_worker = hasattr(config, "workerinput")
    if config.option.markexpr == "fast" and not is_worker and not config.option.collectonly:
        reporter = config.pluginmanager.get_plugin("terminalreporter")
        reporter.write_line("")
        for line in summary(reporter.stats, session.exitstatus == pytest.ExitCode.OK):
            reporter.write_line(textwrap.fill(line, COLUMNS, subsequent_indent="    ", break_on_hyphens=False))


def summary(reports: dict[str, list[pytest.TestReport]], has_passed: bool) -> list[str]:
    passed, skipped = reports.get("passed", []), reports.get("skipped", [])
    failed = [*reports.get("failed", []), *reports.get("error", [])]
    reasons = collections.Counter(report.longrepr[2].removeprefix("Skipped: ") for report in skipped)

    outcome = "PASSED" if has_passed else "FAILED"
    return [
        f"{outcome}: {len(passed)} passed, {len(failed)} failed, {len(skipped)} skipped.",
        *(f"  {count} skipped: {reason}" for reason, count in reasons.most_common()),
        f"`make test-all` adds {ADDED_BY_TEST_ALL}.",
    ]
