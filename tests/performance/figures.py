"""Figures with their targets, and the results in docs/reference/performance/results.json."""

from pathlib import Path
from typing import Any

import msgspec


class Figure(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """One line of a table. Its target is a minimum, a maximum or none."""

    what: str
    value: float
    unit: str = ""
    at_least: float | None = None
    at_most: float | None = None
    note: str = ""

    @property
    def reached(self) -> bool | None:
        """Whether the value meets its target; None without a target."""
        if self.at_least is not None:
            return self.value >= self.at_least
        return None if self.at_most is None else self.value <= self.at_most

    @property
    def target(self) -> str:
        """The target as text; "" without a target."""
        if self.at_least is not None:
            return f"≥ {number(self.at_least)}"
        return "" if self.at_most is None else f"≤ {number(self.at_most)}"

    @property
    def result(self) -> str:
        """The value with its unit."""
        return f"{number(self.value)} {self.unit}".rstrip()


class Measured(msgspec.Struct, kw_only=True):
    """Figures of one row, and the data behind them."""

    figures: list[Figure]
    raw: dict[str, Any]
    etcd: str = ""  # version
    doubts: list[str] = []  # reasons not to trust the comparison with etcd


class Result(msgspec.Struct, kw_only=True, omit_defaults=True):
    """The newest figures of one row, and how they were measured."""

    date: str
    seconds: float
    code: str
    machine: dict[str, Any]
    versions: dict[str, str]
    load_1m_before: float
    others_busy_before: float
    figures: list[Figure] = []
    doubts: list[str] = []


def read(file: Path) -> dict[str, Result]:
    """Return the stored results by row."""
    return msgspec.json.decode(file.read_bytes(), type=dict[str, Result])


def number(value: float) -> str:
    """Format a number with three significant digits; from 1,000 on, as a whole number."""
    return f"{value:,.0f}" if value == 0 or abs(value) >= 1000 else f"{value:.3g}"
