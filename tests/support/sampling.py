"""Splits the cases of an expensive test between the levels that tests/levels.py describes."""

import pytest


def slow(*values):
    """A case that `make test` leaves out."""
    return pytest.param(*values, marks=pytest.mark.slow)


def nightly(*values, **options):
    """A case that `.ci/run` leaves out too."""
    return pytest.param(*values, marks=pytest.mark.nightly, **options)


def sample(cases, first=1):
    """All cases, of which all but the first ones are slow."""
    return [case if number < first else slow(case) for number, case in enumerate(cases)]


def sweep(cases, *telling):
    """All cases, of which all but the telling ones are nightly. Each case is the value of one parameter."""
    cases = list(cases)
    assert telling, "a sweep keeps at least one case for every commit"
    assert all(case in cases for case in telling), f"expected {telling} among {cases}"

    return [case if case in telling else nightly(case) for case in cases]
