"""Read a run's files into facts, without checking them."""

import re
from collections.abc import Callable, Collection, Iterable, Iterator
from pathlib import Path
from typing import Any

import msgspec

from raft_zmq.errors import SettingsError
from raft_zmq.events import Message, NodeStarted, StorageRepaired, name_of
from raft_zmq.text_file import read_text
from raftlab.verdict.explaining.fault_words import between_responses
from raftlab.verdict.facts import SITUATIONS_FILE as SITUATIONS_FILE
from raftlab.verdict.facts import Expectation, Fault, FaultScenario, NodeLog, Primary, Promises, Request, Run, Simulated
from raftlab.verdict.parsers.evidence_file import CLUSTER_FOLDER as CLUSTER_FOLDER
from raftlab.verdict.parsers.evidence_file import Manifest, altered_files, read_manifest
from raftlab.verdict.parsers.lines import TextLine, event_time, json_object, matching, read_lines, text_problem
from raftlab.verdict.parsers.node_events import decode_line
from raftlab.verdict.parsers.saved_logs import first_node, oldest_first, split_into_runs
from raftlab.verdict.parsers.timestamps import in_utc, with_times_in_utc
from raftlab.verdict.reading.history_files import HISTORY as HISTORY  # the names of all files are here
from raftlab.verdict.reading.history_files import find_histories, read_histories, reject_misplaced
from raftlab.verdict.safety_tests import SAFETY_TESTS_FILE, SafetyTests

CLIENT_LOG = "client.log"
_CLIENT_TEXT = "client.txt"
_LOG_PATTERNS = ("*.log", "*.log.[0-9]", "*.txt")
JEPSEN_LOG = "jepsen.log"
OUTPUT = ".out"  # suffix of the output files of a server under test
FAULTS_FILE = "faults.jsonl"  # written by `raftlab experiment run`, like the next two
PRIMARY_FILE = "primary.json"  # only for a server with a primary
PROMISES_FILE = "promises.json"  # only for a server that guarantees less than linearizability
EXPERIMENT_FILE = "experiment.json"
EXPECTATIONS_FILE = "expectations.jsonl"
FAULTS_FOLDER = "faults"  # holds the files of the fault scenario until the logs are collected
REPEAT_FILE = "repeat.txt"  # the command that produced the run and can repeat it
REQUEST_FILE = "request.json"  # written by the playbooks
SIMULATOR_FILE = "simulator.json"  # only simulated runs have this file and the next one
MESSAGES_FILE = "messages.jsonl"
REPORT_FILE = "report.html"


def gather(folder: Path, initial_value: str | None = None, allow_stale_reads: bool = False) -> Run:
    """Read a run's directory or a single history file. Raises SettingsError if a file cannot be read."""
    try:
        histories = read_histories([folder] if folder.is_file() else find_histories(folder), initial_value)
        if folder.is_file() and not histories.operations:
            raise SettingsError(histories.error)
        run = Run(histories=histories, allows_stale_reads=allow_stale_reads)
        if folder.is_dir() and not histories.by_jepsen:  # Jepsen's other files use its own formats
            _read_folder(folder, run)
    except OSError as error:
        raise SettingsError(f"Cannot read {error.filename}: {error.strerror}. Check the file's permissions.") from None
    return run


def _read_folder(folder: Path, run: Run) -> None:
    run.manifest = read_manifest(folder)
    run.altered_files = list(altered_files(folder, run.manifest)) if run.manifest else []
    run.fault_scenario = next(iter(_decode_lines(folder / SITUATIONS_FILE, FaultScenario, with_times_in_utc)), None)
    run.logs = _read_node_logs(node_files(folder), run.manifest, run.fault_scenario)
    if not run.manifest and not any(log.events for log in run.logs):  # otherwise such files are unrelated: nohup.out
        run.outputs = {path.stem: path for path in sorted(folder.glob(f"*{OUTPUT}"))}
        if not run.outputs and not find_histories(folder):
            reject_misplaced(folder)

    named_client = matching(folder, CLIENT_LOG) or matching(folder, _CLIENT_TEXT)
    for path in named_client or filter(_is_client_log, matching(folder, "*.log")):
        run.client = [text for _, text in read_lines(path, blank=True)]
    run.faults = between_responses(read_faults(folder), run.histories.operations)
    run.expectations = _decode_lines(folder / EXPECTATIONS_FILE, Expectation)
    run.primary = next(iter(_decode_lines(folder / PRIMARY_FILE, Primary)), None)
    run.histories.has_primary = run.primary is not None
    for promises in _decode_lines(folder / PROMISES_FILE, Promises):
        run.allows_stale_reads |= promises.stale_reads
        run.allows_lost_writes |= promises.lost_writes
    run.simulated = next(iter(_decode_lines(folder / SIMULATOR_FILE, Simulated)), None)
    if run.simulated and run.simulated.violation:
        run.faults = _until(run.simulated.violation.ts, run.faults)
    run.safety_tests = next(iter(_decode_lines(folder / SAFETY_TESTS_FILE, SafetyTests)), None)
    run.request = next(iter(_decode_lines(folder / REQUEST_FILE, Request)), Request())

    if (folder / EXPERIMENT_FILE).exists():
        experiment = json_object(read_text(folder / EXPERIMENT_FILE)) or {}
        run.zero_ts = in_utc(str(experiment.get("zero_ts", "")))
    if (folder / REPEAT_FILE).exists():
        run.repeat = read_text(folder / REPEAT_FILE).strip()

    is_collected = run.manifest is not None or (folder / CLUSTER_FOLDER).is_dir()
    lists_client = run.manifest and any(file.role == "client" for file in run.manifest.files)
    expects_client = run.is_scripted or run.repeat or run.period or lists_client or run.client is not None
    run.had_no_client = is_collected and not expects_client and not find_histories(folder)


def _until(stop_ts: str, faults: list[Fault]) -> list[Fault]:
    """Return the faults, with the end time removed from those that were still active at `stop_ts`.

    The simulator records the planned end of a fault, but stops at a violation.
    """
    return [msgspec.structs.replace(fault, end_ts="") if fault.end_ts > stop_ts else fault for fault in faults]


def read_output(path: Path) -> Iterator[dict[str, Any]]:
    """Yield each output line of a server under test as a `message` event. JSON lines keep their fields."""
    with path.open(encoding="utf-8", errors="replace", newline="\n") as file:
        for line in file:
            ts, _, text = line.rstrip().partition(" ")
            fields = (json_object(text) if text.startswith("{") else None) or {}
            text = str(fields.get("msg") or fields.get("message") or text)
            yield {**fields, "ts": in_utc(ts), "node": path.stem, "event": name_of(Message), "text": text}


def node_files(folder: Path) -> list[Path]:
    """The node logs. A file that evidence.json does not describe is one if it has events, or is named like one."""
    manifest = read_manifest(folder)
    roles = {file.path: file.role for file in manifest.files} if manifest else {}
    paths = [path for pattern in _LOG_PATTERNS for path in matching(folder, pattern) if path.is_file()]
    names = {path.stem for path in paths}

    def is_node(path: Path) -> bool:
        if path.name in roles:
            return roles[path.name] == "node"
        if path.name.lower() in (CLIENT_LOG, JEPSEN_LOG):
            return False

        is_sidecar = path.stem.rpartition(".")[0] in names  # such as raft-0.init.log
        is_named = path.suffix.lower() == ".log" and not is_sidecar and not _is_client_log(path)
        return is_named or bool(first_node(path))

    return list(filter(is_node, paths))


def _is_client_log(path: Path) -> bool:
    """Whether the file is named after the client pod of a release other than `raft`, and is not a node's."""
    return path.name.endswith(f"-{CLIENT_LOG}") and not any(event_time(text) for _, text in read_lines(path))


def _read_node_logs(paths: list[Path], manifest: Manifest | None, scenario: FaultScenario | None) -> list[NodeLog]:
    described = manifest.files if manifest else ()
    container_starts = {f"{file.path}:{run.first_line}" for file in described for run in file.runs}
    restarts = scenario.restarts if scenario else None
    new_disks = {restart.incarnation for restart in restarts or () if not restart.last_log_index}

    logs = []
    for node, saved in split_into_runs(paths, container_starts).items():
        is_collected = manifest and manifest.file_of(node)  # Kubernetes has counted the restarts
        runs = saved if is_collected else oldest_first(saved, new_disks)
        lines = (line for run in runs for line in run.lines)
        logs.append(read_node_log(node, lines, {run.lines[0][0] for run in runs if not run.has_start}))

    logs += _logs_without_events(paths, [log.node for log in logs])
    for log in logs:
        if manifest and manifest.period:
            _set_aside_earlier_events(log, manifest.period.begin)
    return sorted(logs, key=lambda log: log.node)


def _logs_without_events(paths: list[Path], nodes: list[str]) -> list[NodeLog]:
    """Read each file without events as the log of a node that is named like the file.

    Files of known `nodes`, such as an empty raft-0-previous.log, are skipped.
    """
    return [
        read_node_log(path.stem, read_lines(path))
        for path in paths
        if not any(re.match(rf"{re.escape(node)}(?:[-_. ]|$)", path.stem) for node in nodes) and not first_node(path)
    ]


def _set_aside_earlier_events(log: NodeLog, begin: str) -> None:
    """Move the log's events from before `begin` to its `earlier_events`.

    Once the period has begun, a line belongs to it even if the clock was set back.
    """
    first = next((number for number, line in enumerate(log.events) if line.ts >= begin), len(log.events))
    log.earlier_events = log.events[:first]
    log.events = log.events[first:]


def read_node_log(node: str, lines: Iterable[TextLine], container_starts: Collection[str] = ()) -> NodeLog:
    """Decode a log. `container_starts` are the places at which another container's output begins."""
    log = NodeLog(node)
    processes = 0
    process = 0
    incarnation = ""
    repaired = False
    for place, text in lines:
        if place in container_starts and log.events:
            # If node_started was rotated away, the following lines must not be attributed to the previous process.
            process = 0
            incarnation = f"unknown at {place}"
            repaired = False

        log.lines += 1
        try:
            line = decode_line(text)
        except msgspec.ValidationError as error:
            log.invalid_events.append(f"{place}: not a valid event: {error}.")
            continue
        if line is None:
            if text.startswith("{") and (problem := text_problem(place, text)):
                log.invalid_events.append(problem)
            log.other_lines.append(place)
            log.last_other_text = text
            continue

        if isinstance(line.event, StorageRepaired | NodeStarted) and not repaired:
            processes += 1
            process = processes
        if isinstance(line.event, NodeStarted):
            incarnation = line.event.incarnation
        repaired = isinstance(line.event, StorageRepaired)  # a process logs this before node_started

        log.events.append(msgspec.structs.replace(line, place=place, process=process, incarnation=incarnation))
        log.last_other_text = ""
    return log


def read_faults(folder: Path) -> list[Fault]:
    """Read an experiment's faults in chronological order."""
    return sorted(_decode_lines(folder / FAULTS_FILE, Fault, with_times_in_utc), key=lambda fault: fault.ts)


def _decode_lines[Kind: msgspec.Struct](
    path: Path, kind: type[Kind], prepare: Callable[[str], str] = str
) -> list[Kind]:
    """Decode each line; empty if the file does not exist. Raises SettingsError."""
    found = []
    for place, text in read_lines(path) if path.exists() else []:
        try:
            found.append(msgspec.json.decode(prepare(text), type=kind))
        except (msgspec.DecodeError, UnicodeEncodeError, RecursionError) as error:
            raise SettingsError(
                text_problem(place, text)
                or f"{place}: not a valid {kind.__name__.lower()}: {error}. Restore the file that the experiment wrote."
            ) from None
    return found
