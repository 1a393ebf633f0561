"""Read a run's events from its directory, or follow a running cluster's log files or pods."""

import contextlib
import queue
import subprocess
import threading
import time
from collections.abc import Generator, Iterable, Iterator, Mapping, Sequence
from itertools import chain, dropwhile
from pathlib import Path
from typing import Any

from raftlab.clusters.evidence.node_logs import read_node, text_of
from raftlab.clusters.kubernetes.pod_logs import stream_command
from raftlab.clusters.kubernetes.pods import find_nodes, node_pods
from raftlab.clusters.kubernetes.release import Release
from raftlab.verdict.explaining.fault_words import describe
from raftlab.verdict.facts import Fault
from raftlab.verdict.parsers.lines import json_object
from raftlab.verdict.parsers.saved_logs import oldest_first, split_into_runs
from raftlab.verdict.parsers.timestamps import in_utc
from raftlab.verdict.reading.gather import OUTPUT, node_files, read_faults, read_output
from raftlab.verdict.words import in_order

Event = dict[str, Any]

BATCH_S = 0.3  # events from different nodes arrive out of order, so they are sorted in batches of this length


def read_folder(folder: Path) -> list[Event]:
    """All events and faults of a run, in chronological order."""
    events = fault_events(read_faults(folder))
    for node, runs in split_into_runs(node_files(folder)).items():
        reader = LogReader(node)
        events += [event for run in oldest_first(runs) for _, text in run.lines for event in reader.read(text)]
    for path in sorted(folder.glob(f"*{OUTPUT}")):  # output of a system under test
        events += read_output(path)
    return sorted(events, key=time_of)


def fault_events(faults: Iterable[Fault]) -> list[Event]:
    """The faults of an experiment, which nodes do not log."""
    return [{"ts": fault.ts, "node": "", "event": "fault", "text": describe(fault)} for fault in faults]


class LogReader:
    """Turns the lines of one node's log into events. Other lines, such as a traceback, become messages."""

    def __init__(self, node: str) -> None:
        self.node = node
        self.latest = ""
        self._runs = False  # whether the process has started and not stopped

    def read(self, text: str) -> Iterator[Event]:
        """Yield the line's event unless it is redundant, preceded by a `killed` event if the process had died."""
        event = json_object(text)
        if event is None or not isinstance(event.get("ts"), str) or "event" not in event:
            event = {"ts": self.latest, "event": "message", "text": text}
            if not self.latest:
                return  # before the first event, the time is unknown
        self.latest = in_utc(str(event["ts"]))
        if event["event"] == "leader_elected" and event.get("leader_id") == self.node:
            return  # redundant after became_leader
        if event["event"] == "node_started" and self._runs:
            yield {"ts": self.latest, "event": "killed", "node": self.node}
        if event["event"] in ("node_started", "node_stopped"):
            self._runs = event["event"] == "node_started"
        yield {**event, "ts": self.latest, "node": self.node}


def follow(
    commands: Mapping[str, Sequence[str]], earlier: Mapping[str, list[str]] | None = None
) -> Generator[list[Event]]:
    """Yield batches of new events until the generator is closed.

    `commands` print each node's log, and may begin by repeating some of its `earlier` lines.
    """
    arrived: queue.SimpleQueue[Event] = queue.SimpleQueue()
    with contextlib.ExitStack() as stack:
        for node, command in commands.items():
            process = stack.enter_context(subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL))
            lines = _continued((earlier or {}).get(node, []), process.stdout or ())
            thread = threading.Thread(target=_read, args=(node, lines, arrived), daemon=True)
            thread.start()
            stack.callback(thread.join)
            stack.callback(process.terminate)

        while True:
            time.sleep(BATCH_S)
            yield sorted((arrived.get() for _ in range(arrived.qsize())), key=time_of)


def _continued(earlier: list[str], output: Iterable[bytes]) -> Iterator[str]:
    known = {"", *earlier}
    printed = (line.decode(errors="replace").rstrip() for line in output)
    return chain(earlier, dropwhile(lambda line: line in known, printed))


def _read(node: str, lines: Iterable[str], arrived: queue.SimpleQueue[Event]) -> None:
    reader = LogReader(node)
    for line in lines:
        for event in reader.read(line):
            arrived.put(event)


def file_commands(folder: Path) -> dict[str, Sequence[str]]:
    """Commands for the log files of a local cluster."""
    return {path.stem: ["tail", "-n", "+1", "-F", str(path)] for path in node_files(folder)}


def pod_commands(release: Release) -> dict[str, Sequence[str]]:
    """Commands for the pods that run nodes."""
    return {name: stream_command(release, name, ["raft"], only_new=False) for name in _pod_names(release)}


def pod_lines(release: Release, pod: str) -> list[str]:
    """What this node has logged so far, including in earlier pods."""
    stretches, _ = read_node(release, pod)
    return list(chain(*stretches))


def save_pod_logs(release: Release, folder: Path) -> list[str]:
    """Write a file for each pod that runs a node. Returns a sentence for each current log that cannot be read."""
    problems = []
    for name in _pod_names(release):
        stretches, error = read_node(release, name)
        (folder / f"{name}.log").write_text(text_of(*stretches), encoding="utf-8")
        if error:
            problems.append(f"Cannot read the log of {name}: {error}")
    return problems


def _pod_names(release: Release) -> list[str]:
    """Return the sorted names of the nodes' pods. Raises SettingsError unless there is exactly one release."""
    find_nodes(release)
    return in_order(pod["metadata"]["name"] for pod in node_pods(release))


def time_of(event: Event) -> str:
    """The timestamp, as a sortable string."""
    return str(event["ts"])


def names_of(events: Iterable[Event]) -> list[str]:
    """The nodes that the events are about."""
    return in_order({str(event["node"]) for event in events} - {""})
