"""Put the page together: the verdict and the tables as HTML, the timeline as data with the scripts that draw it.

The page loads no other file, because people often read it on another machine and without a network.
"""

import base64
import hashlib
import re
from pathlib import Path

import jinja2
import msgspec

from raftlab.checker.facts import Run
from raftlab.checker.finding_text import by_severity
from raftlab.checker.gather import REPORT_FILE
from raftlab.checker.times import seconds
from raftlab.checker.verdict import Verdict
from raftlab.checker.words import counted
from raftlab.report import experiment, foreign, latency, logs
from raftlab.report.timeline import build_timeline
from raftlab.rules import ACKNOWLEDGED_WRITES

SOURCES = Path(__file__).parent / "page"
# Each module comes after those that it imports.
SCRIPTS = (
    "run", "view", "palette", "rows", "draw_axis", "draw_nodes", "draw_messages", "draw_clients", "hit", "filter",
    "panels", "pointer", "page",
)  # fmt: skip
_IMPORT_OR_EXPORT = re.compile(r"^import .+\n|^export ", re.MULTILINE)


def write_report(folder: Path, run: Run, verdict: Verdict) -> None:
    (folder / REPORT_FILE).write_bytes(render(folder, run, verdict).encode("utf-8", "replace"))


def render(folder: Path, run: Run, verdict: Verdict) -> str:
    """Render the page of the run in `folder` as HTML."""
    tried = experiment.read(folder)
    timeline = build_timeline(folder, run, verdict, tried.zero_ts)
    script = join_scripts()
    return fill(
        SOURCES / "page.html",
        title=folder.resolve().name,
        tried=tried,
        verdict=verdict,
        raft_logs=logs.side_by_side(run.simulated.logs if run.simulated else ()),
        headline=headline(verdict, counts_losses=run.primary is not None),
        leads=foreign.leads(run) if run.outputs or run.has_only_history else "",
        by_rule=_by_rule(verdict),
        violation_counts={check.name: check.violations for check in verdict.checks},
        timeline=timeline,
        seconds=lambda at: seconds(at - timeline.zero),
        data=msgspec.json.encode(timeline, enc_hook=str)
        .decode()
        .replace("<", "\\u003c"),  # so that no text ends the script element
        style=(SOURCES / "style.css").read_text(encoding="utf-8"),
        script=script,
        script_hash=base64.b64encode(hashlib.sha256(script.encode()).digest()).decode(),
        client_log=run.client,
        duration=latency.duration,
        latencies=latency.latencies(run.histories.operations),
        history_error=run.histories.error,
    )


def fill(template: Path, **values: object) -> str:
    """Fill in a page. Its texts can come from files, so they are escaped."""
    environment = jinja2.Environment(
        loader=jinja2.FileSystemLoader(template.parent),
        autoescape=True,
        undefined=jinja2.StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
    )
    return environment.get_template(template.name).render(**values)


def join_scripts() -> str:
    """Join the modules to one, because a page without other files cannot import. No two define the same name."""
    return "".join(_IMPORT_OR_EXPORT.sub("", (SOURCES / f"{name}.js").read_text(encoding="utf-8")) for name in SCRIPTS)


def _by_rule(verdict: Verdict) -> dict[str, list[int]]:
    """The numbers of the violations of each rule, in the order of the first one. The page explains the first number."""
    numbers: dict[str, list[int]] = {one.rule: [] for one in verdict.violations}
    for number in by_severity(verdict.violations):
        numbers[verdict.violations[number].rule].append(number)
    return numbers


def headline(verdict: Verdict, counts_losses: bool = False) -> str:
    """The verdict in one sentence: of a database, how much it has lost."""
    count = len(verdict.checks)
    writes = next((one for one in verdict.checks if one.rule_id == ACKNOWLEDGED_WRITES.id), None)
    if counts_losses and writes and (writes.status == "fail" or verdict.result == "passed"):
        return f"{writes.detail}."
    if verdict.violations:
        first = verdict.violations[0]
        others = len({one.rule for one in verdict.violations}) - 1
        more = f" {counted(others, 'other check')} failed too." if others else ""
        section = f" ({first.section})" if "§" in first.section else ""
        return f"{first.failure}{section}.{more}" if first.failure else f"{first.rule}{section}: failed.{more}"
    if verdict.result == "passed":
        return f"All {count} checks passed."
    lacking = [check.name for check in verdict.checks if check.status == "inconclusive"]
    return f"{len(lacking)} of {count} checks {'lack' if len(lacking) > 1 else 'lacks'} evidence: {', '.join(lacking)}."
