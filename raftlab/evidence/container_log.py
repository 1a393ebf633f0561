"""Save all available runs of one container in one file, with each line once."""

from itertools import takewhile
from pathlib import Path
from typing import NamedTuple

from raftlab.checker.formats.evidence_file import ContainerRun, LogFile
from raftlab.checker.formats.lines import event_time, once, read_lines
from raftlab.checker.times import to_unix_s
from raftlab.checker.words import utc
from raftlab.evidence.containers import Container
from raftlab.remote.kubernetes.pod_logs import read_runs
from raftlab.remote.kubernetes.release import Release


class Output(NamedTuple):
    """The lines of one container run."""

    restart: int | None
    lines: list[str]
    error: str = ""


def save_log(release: Release, container: Container, saved: Path | None, folder: Path, now: str) -> LogFile:
    """Write the container's file. `saved` holds the logs of earlier pods with the same name."""
    outputs = _read_runs(release, container)
    if saved:
        outputs.insert(0, _read_saved(saved, outputs))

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


def _read_runs(release: Release, container: Container) -> list[Output]:
    if container.state == "deleted":
        return []

    stamps = () if container.role == "history" else ("--timestamps",)
    has_previous = container.restarts > 0 and not container.is_waiting  # while it waits, there is only its last run
    logs = read_runs(release, container.pod, container.name, *stamps, has_previous=has_previous)
    return [
        Output(restart, text.removesuffix("\n").split("\n") if text else [], error)
        for restart, (text, error) in enumerate(logs, start=container.restarts + 1 - len(logs))
    ]


def _read_saved(path: Path, live: list[Output]) -> Output:
    """A log may have been saved twice, or saved although its pod was not deleted in the end."""
    lines = (text for _, text in once(read_lines(path)))
    live_times = {event_time(line) for output in live for line in output.lines} - {""}
    return Output(None, list(takewhile(lambda line: event_time(line) not in live_times, lines)))


def _describe(output: Output, first_line: int, running_at: str) -> ContainerRun:
    return ContainerRun(
        restart=output.restart,
        first_line=first_line,
        lines=len(output.lines),
        begin=_first_time(output.lines),
        end=max(running_at, _first_time(output.lines[::-1])),
        error=output.error,
    )


def _first_time(lines: list[str]) -> str:
    """The time of the first line that has one. An event's own time is more exact than kubectl's."""
    for line in lines:
        if ts := event_time(line):
            return ts
        if stamp_s := to_unix_s(line.partition(" ")[0]):
            return utc(stamp_s)
    return ""
