"""Write docs/reference/performance/results.json, and the tables between two markers in the documentation."""

import re
from collections import defaultdict
from pathlib import Path

import msgspec

from tests.performance import figures
from tests.performance.figures import Result
from tests.performance.plan import ROOT
from tests.performance.rows import ROWS, method

README = ROOT / "README.md"
APPENDIX = ROOT / "docs" / "reference" / "performance" / "results.md"
RESULTS = ROOT / "docs" / "reference" / "performance" / "results.json"
PICTURE = ROOT / "docs" / "reference" / "performance" / "throughput-latency.svg"
BEGIN = "<!-- measured: begin; `make bench` writes the lines up to the next marker -->"
END = "<!-- measured: end -->"
HEADLINES = {  # title: (row, figure)
    "writes/s, 1 client": ("compare", "writes/s, 1 client"),
    "writes/s, 64 clients": ("compare", "writes/s, 64 clients"),
    "reads/s, 1 client": ("compare", "reads/s, 1 client"),
    "reads/s, 64 clients": ("compare", "reads/s, 64 clients"),
    "writes/s, one Python program with 64 tasks": ("libraries", "writes/s, 64 tasks"),
}
NOT_MEASURED = "not measured"


def update(new: dict[str, Result]) -> None:
    """Replace the results of these rows, and write all tables."""
    found = figures.read(RESULTS) | new
    results = {name: found[name] for name in ROWS if name in found}
    rows = (msgspec.json.encode({name: row})[1:-1] for name, row in results.items())
    RESULTS.write_bytes(b"{\n" + b",\n".join(rows) + b"\n}\n")  # a line for each row

    _write_between_markers(README, summary(results))
    _write_between_markers(APPENDIX, tables(results))


def _write_between_markers(page: Path, text: str) -> None:
    before, _, rest = page.read_text(encoding="utf-8").partition(BEGIN)
    page.write_text("\n\n".join([before + BEGIN, text, END + rest.partition(END)[2]]), encoding="utf-8")


def summary(results: dict[str, Result]) -> str:
    versions = results["compare"].versions
    heads = f"| measurement | raft-zmq {versions['raft-zmq']} | etcd {versions.get('etcd', '')} |"
    lines = [heads, "|---|---:|---:|"]
    for title, (row, what) in HEADLINES.items():
        note = next((figure.note for figure in results[row].figures if figure.what == what), "")
        rates = dict(re.findall(r"(ours|etcd) ([\d,]+)/s", note))
        lines.append(f"| {title} | {rates.get('ours', NOT_MEASURED)} | {rates.get('etcd', NOT_MEASURED)} |")

    ours = _result_of(results["failover"], "median")
    etcd = _result_of(results["failover"], "etcd's median")
    lines.append(f"| failover after the leader is killed, median | {ours} | {etcd} |")

    machine = results["compare"].machine
    lines += ["", f"The nodes and clients share {machine['cores']} cores ({machine['processor']})."]
    return "\n".join(lines)


def _result_of(row: Result, prefix: str) -> str:
    return next((figure.result for figure in row.figures if figure.what.startswith(prefix)), NOT_MEASURED)


def tables(results: dict[str, Result]) -> str:
    sections = [_section(name, result) for name, result in results.items()]
    return "\n\n".join([*sections, "## Conditions", _conditions(results)])


def _section(name: str, result: Result) -> str:
    title, how = method(ROWS[name])
    lines = [f"## {title}", "", how, ""]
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
        parts[f"{result.date[:10]} | {result.versions['raft-zmq']} | {result.code} | {machine}"].append(name)
    lines = ["| parts | date | version | commit | machine | other load at the start |", "|---|---|---|---|---|---|"]
    for conditions, names in parts.items():
        load = max(results[name].others_busy_before for name in names)
        lines.append(f"| {', '.join(f'`{name}`' for name in names)} | {conditions} | {load:.0%} |")
    return "\n".join(lines)
