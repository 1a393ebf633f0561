"""Assemble the report: the verdict, stories and tables as HTML, and the timeline as data plus the scripts that draw it.

The report is self-contained, because it is often read offline on another machine.
"""

import base64
import hashlib
import re
from functools import cache
from pathlib import Path

import jinja2
import msgspec
from markupsafe import Markup, escape

from raftlab.base.rules import ACKNOWLEDGED_WRITES
from raftlab.verdict.explaining.broken_rules import broken_rules, first_violation
from raftlab.verdict.facts import Run
from raftlab.verdict.inferences.gaps import describe_gap
from raftlab.verdict.reading.gather import REPORT_FILE
from raftlab.verdict.report import experiment, failovers, foreign, latency, situations
from raftlab.verdict.report.deployment import describe_deployment
from raftlab.verdict.report.timeline import begin_s, build_timeline
from raftlab.verdict.times import seconds, to_unix_s, with_run_times
from raftlab.verdict.verdict import Verdict, has_incomplete_logs, incomplete_headline, missing_evidence, outage
from raftlab.verdict.words import capitalized, clock, counted, utc

SOURCES = Path(__file__).parent / "page"
# In dependency order.
SCRIPTS = (
    "run", "view", "palette", "rows", "draw_axis", "draw_nodes", "draw_messages", "draw_clients", "hit", "filter",
    "panels", "pointer", "page",
)  # fmt: skip
_IMPORT_OR_EXPORT = re.compile(r"^import [^;]+;\n|^export ", re.MULTILINE)  # an import can span several lines
# Backticks inside a word belong to a user's key or value. panels.js has the same pattern.
_CODE = re.compile(r"(?<![^\s(])`(.+?)`(?![^\s.,;:?)])")


def write_report(folder: Path, run: Run, verdict: Verdict) -> None:
    (folder / REPORT_FILE).write_bytes(render(folder, run, verdict).encode("utf-8", "replace"))


def render(folder: Path, run: Run, verdict: Verdict) -> str:
    """Render the page of the run in `folder` as HTML."""
    tried = experiment.read(folder)
    timeline = build_timeline(folder, run, verdict)
    gaps = [gap for node in verdict.coverage.nodes for gap in node.gaps]
    zero_s = begin_s(verdict) + timeline.zero
    script = join_scripts()
    return fill(
        SOURCES / "page.html",
        title=folder.resolve().name,
        tried=tried,
        deployment=describe_deployment(folder, run),
        fault_rows=failovers.rows_of(run, zero_s, gaps),
        stories=situations.stories_of(run, verdict, timeline, tried),
        scenario=run.fault_scenario,
        safety_tests=run.safety_tests,
        verdict=verdict,
        headline=headline(verdict, counts_losses=run.primary is not None),
        outage=outage(verdict),
        missing=[text for _, text in missing_evidence(verdict)] if has_incomplete_logs(verdict) else [],
        leads=foreign.leads(run) if run.outputs or run.has_only_history else "",
        broken=broken_rules(verdict),
        timeline=timeline,
        zero_ts=utc(zero_s),
        run_time=lambda ts: seconds(to_unix_s(ts) - zero_s),
        data=msgspec.json.encode(timeline, enc_hook=str)
        .decode()
        .replace("<", "\\u003c"),  # so that no string can close the script element
        style=style_sheet(),
        script=script,
        script_hash=base64.b64encode(hashlib.sha256(script.encode()).digest()).decode(),
        # People remember what they did by hand by the time of day.
        in_run_time=lambda text: with_run_times(text, utc(zero_s), 0.0 if run.is_scripted else None),
        capitalized=capitalized,
        counted=counted,
        clock=clock,
        describe_gap=describe_gap,
        client_log=run.client,
        duration=latency.duration,
        latencies=latency.latencies(run.histories.operations),
        history_error=run.histories.error,
    )


def fill(template: Path, **values: object) -> str:
    """Render a template. Values can come from untrusted files, so they are escaped."""
    return _environment(template.parent).get_template(template.name).render(**values)


@cache  # an environment keeps its compiled templates
def _environment(folder: Path) -> jinja2.Environment:
    environment = jinja2.Environment(
        loader=jinja2.FileSystemLoader(folder),
        autoescape=True,
        undefined=jinja2.StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
    )
    environment.filters["code"] = _with_code
    environment.filters["seconds"] = seconds
    return environment


def _with_code(text: str) -> Markup:
    """Escape a sentence, and show its parts in backticks as code."""
    parts = _CODE.split(str(text))
    code = Markup("<code>{}</code>")
    return Markup().join(code.format(part) if number % 2 else escape(part) for number, part in enumerate(parts))


def style_sheet(rules: Path = SOURCES / "style.css") -> str:
    """A page's rules, after the palette that the report shares with the browser lab."""
    return "\n".join(path.read_text(encoding="utf-8") for path in (SOURCES / "palette.css", rules))


def join_scripts() -> str:
    """Concatenate the modules, since a self-contained page cannot import. Their top-level names must be unique."""
    return "".join(_IMPORT_OR_EXPORT.sub("", (SOURCES / f"{name}.js").read_text(encoding="utf-8")) for name in SCRIPTS)


def headline(verdict: Verdict, counts_losses: bool = False) -> str:
    """The verdict in one sentence, which names the first violation.

    With `counts_losses`, it states how many writes the database lost.
    """
    count = len(verdict.checks)
    writes = next((check for check in verdict.checks if check.rule_id == ACKNOWLEDGED_WRITES.id), None)
    if counts_losses and writes and (writes.status == "fail" or verdict.result == "passed"):
        return f"{writes.detail}."
    if first := first_violation(verdict):
        others = len({violation.rule for violation in verdict.violations}) - 1
        more = f" {counted(others, 'other check')} failed too." if others else ""
        section = f" ({first.section})" if "§" in first.section else ""
        return f"{first.failure}{section}.{more}" if first.failure else f"{first.rule}{section}: failed.{more}"
    if verdict.result == "passed":
        return f"All {count} checks passed."
    if down := outage(verdict):
        return down.summary
    if has_incomplete_logs(verdict):
        return incomplete_headline(verdict)
    lacking = [check.name for check in verdict.checks if check.status == "inconclusive"]
    return f"{len(lacking)} of {count} checks {'lack' if len(lacking) > 1 else 'lacks'} evidence: {', '.join(lacking)}."
