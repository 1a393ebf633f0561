"""Publish one run: its results.json, its picture, and the tables between two markers in the documentation."""

import re
from pathlib import Path

import msgspec

from tools.benchmark import picture
from tools.benchmark.figures import Comparison, Result, Run
from tools.benchmark.plan import ROOT

README = ROOT / "README.md"
APPENDIX = ROOT / "docs" / "reference" / "performance" / "results.md"
RESULTS = ROOT / "docs" / "reference" / "performance" / "results.json"
PICTURE = ROOT / "docs" / "reference" / "performance" / "throughput-latency.svg"
BEGIN = "<!-- measured: begin; `make bench` writes the lines up to the next marker -->"
END = "<!-- measured: end -->"
HEADLINES = ("writes/s, 1 client", "writes/s, 64 clients")
NOT_MEASURED = "not measured"


def publish(run: Run) -> None:
    """Replace everything that an earlier run published."""
    RESULTS.write_bytes(msgspec.json.encode(run).replace(b'{"what"', b'\n{"what"') + b"\n")  # a line for each figure
    PICTURE.write_text(picture.draw(run.parts["compare"].picture))
    _write_between_markers(README, summary(run))
    _write_between_markers(APPENDIX, tables(run))


def _write_between_markers(page: Path, text: str) -> None:
    before, _, rest = page.read_text(encoding="utf-8").partition(BEGIN)
    page.write_text("\n\n".join([before + BEGIN, text, END + rest.partition(END)[2]]), encoding="utf-8")


def summary(run: Run) -> str:
    lines = [f"| measurement | raft-zmq {run.versions['raft-zmq']} | etcd {run.versions['etcd']} |", "|---|---:|---:|"]
    for figure in run.parts["compare"].figures:
        if figure.what in HEADLINES:
            rates = dict(re.findall(r"(ours|etcd) ([\d,]+)/s", figure.note))
            lines.append(f"| {figure.what} | {rates['ours']} | {rates['etcd']} |")

    ours = _result_of(run.parts["failover"], "median")
    etcd = _result_of(run.parts["failover"], "etcd's median")
    lines.append(f"| failover after the leader is killed, median | {ours} | {etcd} |")

    lines += ["", f"The nodes and clients share {run.machine['cores']} cores ({run.machine['processor']})."]
    return "\n".join(lines)


def _result_of(row: Result, prefix: str) -> str:
    return next((figure.result for figure in row.figures if figure.what.startswith(prefix)), NOT_MEASURED)


def tables(run: Run) -> str:
    load = max(result.others_busy_before for result in run.parts.values())
    conditions = (
        f"All figures are from one run on {run.date[:10]}: version {run.versions['raft-zmq']} (commit {run.code}) and "
        f"etcd {run.versions['etcd']}, on {run.machine['cores']} cores ({run.machine['processor']}). "
        f"Before each part, other processes used at most {load:.0%} of the machine."
    )
    return "\n\n".join([conditions, *map(_section, run.parts.values())])


def _section(result: Result) -> str:
    lines = [f"## {result.title}", "", result.method, ""]
    if result.doubts:
        lines += [f"**Do not rely on these figures:** {'; '.join(result.doubts)}.", ""]

    if result.error:
        lines.append(f"This part failed with {result.error}.")
    elif result.comparisons:
        lines += [Comparison.HEAD, "|---|---|---|---|", *(found.line for found in result.comparisons)]
    else:
        lines += ["| measurement | result |", "|---|---|"]
    for figure in result.figures:
        note = f" ({figure.note})" if figure.note else ""
        lines.append(f"| {figure.what} | {figure.result}{note} |")
    return "\n".join(lines)
