"""Upgrade a release with its playbook, and roll it back, while recorded clients work."""

import pytest

from tests.performance.plan import Plan
from tests.performance.rows import release

pytestmark = [pytest.mark.kind, pytest.mark.slow, pytest.mark.timeout(1800)]

# test_sequences.py covers the benchmark's other changes, and test_check_playbook.py runs scale.yml.
ACTIONS = ("upgrade of all pods", "rollback of all pods")


def test_changes_lose_no_write(capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch) -> None:
    """`make bench BENCH="--only release"` also compares how long clients wait with the targets."""
    monkeypatch.setattr(release, "ACTIONS", {name: release.ACTIONS[name] for name in ACTIONS})
    measured = release.measure(Plan(quick=True))
    figures = {figure.what: figure for figure in measured.figures}
    with capsys.disabled():
        print("\nlongest time without an acknowledged write:")
        for name in release.ACTIONS:
            print(f"  {name:42} {figures[name].result:>8}  (target {figures[name].target} s)")
    assert figures["failed writes"].value == 0, figures["failed writes"]
    assert measured.raw["checks"]["Linearizability"] == "pass"
