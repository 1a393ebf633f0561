"""The verdict of an experiment on real processes, which is inconclusive if the machine stalls."""

import pytest

from raftlab.experiments.expectations import LAB, Result, verdict


def assert_passed(results: list[Result]) -> None:
    """After a stall, the test is reported as xfailed: it has shown no failure, but it has not passed either."""
    first = results[0]
    if verdict(results) == "inconclusive" and (first.expectation, first.status) == (LAB, "inconclusive"):
        pytest.xfail(f"inconclusive: the lab was {first.detail}")
    assert verdict(results) == "passed", results
