"""Figures with their targets, and the results in docs/reference/performance/results.json."""

from pathlib import Path
from typing import Any, ClassVar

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


class Times(msgspec.Struct):
    wall_s: float
    cpu_s: float


class Cell(msgspec.Struct, kw_only=True):
    """The medians of a feature and its baseline at one size."""

    size: int
    ours: Times
    baseline: Times
    ratio: Times


class Comparison(msgspec.Struct, kw_only=True, omit_defaults=True):
    """One line of the table of features."""

    HEAD: ClassVar = "| feature | baseline | sizes | times |"

    what: str
    baseline: str
    unit: str
    cells: list[Cell] = []
    absent: str = ""  # the program that this machine lacks
    error: str = ""

    @property
    def line(self) -> str:
        if self.absent or self.error:
            return f"| {self.what} | {self.baseline} | not measured: {self.absent or self.error} | |"

        sizes = " and ".join(f"{cell.size:,}" for cell in self.cells)
        times = ", ".join(_time(cell.ours.wall_s, cell.ratio.wall_s) for cell in self.cells)
        return f"| {self.what} | {self.baseline} | {sizes} {self.unit} | {times} |"


def _time(seconds: float, ratio: float) -> str:
    return f"{number(seconds * 1000)} ms ({ratio:.{2 if ratio < 1 else 1}f})"


class Measured(msgspec.Struct, kw_only=True):
    """Figures of one part, and the data behind them."""

    figures: list[Figure]
    raw: dict[str, Any]
    comparisons: list[Comparison] = []
    etcd: str = ""  # version
    doubts: list[str] = []  # reasons not to trust the comparison with etcd


class Result(msgspec.Struct, kw_only=True, omit_defaults=True):
    """One part of a run, as it is published."""

    title: str
    method: str
    others_busy_before: float
    seconds: float = 0.0
    figures: list[Figure] = []
    comparisons: list[Comparison] = []
    picture: dict[str, Any] = {}  # what picture.py draws
    doubts: list[str] = []
    error: str = ""

    @property
    def has_failed(self) -> bool:
        return bool(self.error) or any(comparison.error for comparison in self.comparisons)


class Run(msgspec.Struct, kw_only=True):
    """Everything that was measured with one commit on one machine, in one go."""

    date: str
    code: str
    machine: dict[str, Any]
    versions: dict[str, str]
    parts: dict[str, Result] = {}


def read(file: Path) -> Run:
    return msgspec.json.decode(file.read_bytes(), type=Run)


def number(value: float) -> str:
    """Format a number with three significant digits; from 1,000 on, as a whole number."""
    return f"{value:,.0f}" if value == 0 or abs(value) >= 1000 else f"{value:.3g}"
