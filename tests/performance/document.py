"""Write docs/performance/results.json, and the tables in docs/performance.md between two markers."""

from collections import defaultdict

import msgspec

from tests.performance import figures
from tests.performance.figures import Result
from tests.performance.plan import ROOT
from tests.performance.rows import ROWS, method

DOCUMENT = ROOT / "docs" / "performance.md"
RESULTS = ROOT / "docs" / "performance" / "results.json"
PICTURE = ROOT / "docs" / "performance" / "throughput-latency.svg"
BEGIN = "<!-- measured: begin; `make bench` writes the lines up to the next marker -->"
END = "<!-- measured: end -->"


def update(new: dict[str, Result]) -> None:
    """Replace the results of these rows, and write all tables."""
    found = figures.read(RESULTS) | new
    results = {name: found[name] for name in ROWS if name in found}
    rows = (msgspec.json.encode({name: row})[1:-1] for name, row in results.items())
    RESULTS.write_bytes(b"{\n" + b",\n".join(rows) + b"\n}\n")  # a line for each row
    before, _, rest = DOCUMENT.read_text().partition(BEGIN)
    DOCUMENT.write_text("\n\n".join([before + BEGIN, tables(results), END + rest.partition(END)[2]]))


def tables(results: dict[str, Result]) -> str:
    return "\n\n".join([_conditions(results), *(_section(name, result) for name, result in results.items())])


def _section(name: str, result: Result) -> str:
    title, how = method(ROWS[name])
    lines = [f"### {title}", "", how, ""]
    if result.doubts:
        lines += [f"**Do not rely on these figures:** {'; '.join(result.doubts)}.", ""]
    lines += ["| measurement | result |", "|---|---|"]
    for figure in result.figures:
        note = f" ({figure.note})" if figure.note else ""
        lines.append(f"| {figure.what} | {figure.result}{note} |")
    return "\n".join(lines)


def _conditions(results: dict[str, Result]) -> str:
    """One line for the parts that were measured together."""
    parts: dict[str, list[str]] = defaultdict(list)
    for name, result in results.items():
        machine = f"{result.machine['cores']} cores, {result.machine['processor']}"
        parts[f"{result.date[:10]} | {result.code} | {machine}"].append(name)
    lines = ["| parts | date | commit | machine | other load, at most |", "|---|---|---|---|---|"]
    for conditions, names in parts.items():
        load = max(results[name].others_busy_before for name in names)
        lines.append(f"| {', '.join(f'`{name}`' for name in names)} | {conditions} | {load:.0%} |")
    return "\n".join(lines)
