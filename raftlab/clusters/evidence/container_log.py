"""Save all available runs of one container in one file, with each line once."""

from pathlib import Path
from typing import NamedTuple

from raftlab.clusters.evidence.containers import Container
from raftlab.clusters.evidence.stretches import (
    Stretch,
    after,
    begins_with_start,
    continuing_events,
    events_in,
    first_event,
    since,
    split_at,
)
from raftlab.clusters.kubernetes.pod_logs import read_runs
from raftlab.clusters.kubernetes.release import Release
from raftlab.verdict.parsers.evidence_file import ContainerRun, LogFile
from raftlab.verdict.parsers.lines import event_time
from raftlab.verdict.times import to_unix_s
from raftlab.verdict.words import utc


class Output(NamedTuple):
    """The lines of one container run, or a stretch of earlier lines."""

    restart: int | None
    lines: list[str]
    error: str = ""
    continues: bool = False


def read_outputs(release: Release, container: Container, known: list[Stretch]) -> list[Output]:
    """Read the output of a container's runs, and add the known lines that Kubernetes no longer has."""
    return _with_earlier_lines(_read_runs(release, container), known)


def without_earlier_cluster(outputs: list[Output], recovered: str) -> list[Output]:
    remaining = zip(outputs, since(recovered, [output.lines for output in outputs]), strict=True)
    return [output._replace(lines=lines) for output, lines in remaining if lines or not output.lines]


def save_log(container: Container, outputs: list[Output], folder: Path, now: str) -> LogFile:
    lines: list[str] = []
    runs = []
    for output in outputs:
        is_live = output is outputs[-1] and container.state == "running" and not output.error
        runs.append(_describe(output, len(lines) + 1, now if is_live else ""))
        lines += output.lines

    text = "".join(f"{line}\n" for line in lines)
    (folder / container.path).write_text(text, encoding="utf-8", errors="surrogateescape")
    return LogFile(
        path=container.path,
        pod=container.pod,
        container=container.name,
        role=container.role,
        state=container.state,
        runs=tuple(runs),
    )


def lines_of(text: str) -> list[str]:
    return text.removesuffix("\n").split("\n") if text else []


def _read_runs(release: Release, container: Container) -> list[Output]:
    if container.state == "deleted":
        return []

    stamps = () if container.role == "history" else ("--timestamps",)
    has_previous = container.restarts > 0 and not container.is_waiting  # while it waits, there is only its last run
    logs = read_runs(release, container.pod, container.name, *stamps, has_previous=has_previous)
    return [
        Output(restart, lines_of(text), error)
        for restart, (text, error) in enumerate(logs, start=container.restarts + 1 - len(logs))
    ]


def _with_earlier_lines(live: list[Output], known: list[Stretch]) -> list[Output]:
    """Add the known lines that Kubernetes does not have. Its own lines stay as they are."""
    continuing = continuing_events(known)
    parts = []
    for position, output in enumerate(live):
        upcoming = list(events_in(line for later in live[position:] for line in later.lines))
        own = set(events_in(output.lines))
        earlier, known = split_at(own, set(upcoming), known)
        known = after(own, known)

        parts += [Output(None, stretch, continues=first_event(stretch) in continuing) for stretch in earlier]
        parts.append(output._replace(continues=first_event(upcoming) in continuing))
    return _joined(parts) or [Output(None, stretch) for stretch in known]


def _joined(parts: list[Output]) -> list[Output]:
    """Join the parts of a process whose first or last lines Kubernetes lacks."""
    outputs: list[Output] = []
    for part in parts:
        if outputs and part.continues and first_event(part.lines) and not begins_with_start(part.lines):
            outputs[-1] = outputs[-1]._replace(lines=outputs[-1].lines + part.lines, error=part.error)
        else:
            outputs.append(part)
    return outputs


def _describe(output: Output, first_line: int, running_at: str) -> ContainerRun:
    return ContainerRun(
        restart=output.restart,
        first_line=first_line,
        lines=len(output.lines),
        begin=_first_time(output.lines),
        end=max(running_at, _first_time(output.lines[::-1])),
        error=output.error,
        continues=output.continues,
    )


def _first_time(lines: list[str]) -> str:
    """The time of the first line that has one. An event's own time is more exact than kubectl's."""
    for line in lines:
        if ts := event_time(line):
            return ts
        if stamp_s := to_unix_s(line.partition(" ")[0]):
            return utc(stamp_s)
    return ""
