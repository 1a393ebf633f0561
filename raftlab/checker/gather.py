"""Read the files of a run into facts. The checks come later."""

from collections.abc import Iterable, Iterator, Sequence
from fnmatch import fnmatchcase
from itertools import chain
from pathlib import Path
from typing import Any, TypeVar

import msgspec

from raft_zmq.errors import SettingsError
from raft_zmq.events import Message, NodeStarted, StorageRepaired, name_of
from raft_zmq.text_file import read_text
from raftlab.checker.facts import Expectation, Fault, Histories, NodeLog, Primary, Run, Simulated
from raftlab.checker.jepsen import is_jepsen, read_jepsen
from raftlab.checker.linearizability import HistoryError, read_history
from raftlab.checker.lines import TextLine, json_object, read_lines, read_objects, text_problem
from raftlab.checker.node_events import decode_line

Kind = TypeVar("Kind", bound=msgspec.Struct)

CLIENT_LOG = "client.log"
JEPSEN_LOG = "jepsen.log"
HISTORY = "history.jsonl"  # what the clients have seen
HISTORIES = ("history*.jsonl", "history*.edn", "history*.json")  # the last two are of Jepsen or Maelstrom
OUTPUT = ".out"  # ending of the files with the output of a foreign server's nodes
FAULTS_FILE = "faults.jsonl"  # written by `raftlab experiment run`, like the next two
PRIMARY_FILE = "primary.json"  # only of a server with a primary
EXPECTATIONS_FILE = "expectations.jsonl"
REPEAT_FILE = "repeat.txt"  # the command that did all of the run, so it can repeat it
SIMULATOR_FILE = "simulator.json"  # only simulated runs have this file and the next one
MESSAGES_FILE = "messages.jsonl"
REPORT_FILE = "report.html"

TRANSACTIONS = "Transactions were checked key by key, and not whether all parts of one take effect at the same moment."


def gather(folder: Path) -> Run:
    """Read the folder, or a history alone. Raises SettingsError if a file cannot be read."""
    run = Run()
    try:
        if folder.is_file():
            run.histories = read_histories([folder])
            if not run.histories.operations:
                raise SettingsError(run.histories.error)
            return run
        run.logs = [read_node_log(path.stem, read_lines(path)) for path in node_files(folder)]
        if not any(log.events for log in run.logs):  # otherwise, such a file is not of a foreign server: nohup.out
            run.outputs = {path.stem: path for path in sorted(folder.glob(f"*{OUTPUT}"))}
        for path in _matching(folder, CLIENT_LOG):
            run.client = [text for _, text in read_lines(path, blank=True)]
        run.histories = read_histories([path for ending in HISTORIES for path in _matching(folder, ending)])
        run.faults = read_faults(folder)
        run.expectations = _decode_lines(folder / EXPECTATIONS_FILE, Expectation)
        run.primary = next(iter(_decode_lines(folder / PRIMARY_FILE, Primary)), None)
        run.histories.has_primary = run.primary is not None
        run.simulated = next(iter(_decode_lines(folder / SIMULATOR_FILE, Simulated)), None)
        if (folder / REPEAT_FILE).exists():
            run.repeat = read_text(folder / REPEAT_FILE).strip()
    except OSError as error:
        raise SettingsError(
            f"Cannot read {error.filename}: {error.strerror}. Change the permissions of the file."
        ) from None
    return run


def read_output(path: Path) -> Iterator[dict[str, Any]]:
    """Each line that a node of a foreign server printed, as the event `message`. JSON becomes a message with fields."""
    with path.open(encoding="utf-8", errors="replace", newline="\n") as file:
        for line in file:
            ts, _, text = line.rstrip().partition(" ")
            fields = (json_object(text) if text.startswith("{") else None) or {}
            text = str(fields.get("msg") or fields.get("message") or text)
            yield {**fields, "ts": ts, "node": path.stem, "event": name_of(Message), "text": text}


def node_files(folder: Path) -> list[Path]:
    """The logs of the nodes, without those of other containers in the same pod: raft-0.init.log beside raft-0.log."""
    paths = _matching(folder, "*.log")
    names = {path.stem for path in paths}
    return [
        path
        for path in paths
        if path.name.lower() not in (CLIENT_LOG, JEPSEN_LOG) and path.stem.rpartition(".")[0] not in names
    ]


def _matching(folder: Path, pattern: str) -> list[Path]:
    """The files whose names match, also if an upload or an archive has changed their letter case."""
    return sorted(path for path in folder.iterdir() if fnmatchcase(path.name.lower(), pattern))


def read_node_log(node: str, lines: Iterable[TextLine]) -> NodeLog:
    log = NodeLog(node)
    process, incarnation, repaired = 0, "", False
    for place, text in lines:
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
            continue
        if isinstance(line.event, StorageRepaired | NodeStarted) and not repaired:
            process += 1
        if isinstance(line.event, NodeStarted):
            incarnation = line.event.incarnation
        repaired = isinstance(line.event, StorageRepaired)  # a process logs this before its start
        line.place, line.process, line.incarnation = place, process, incarnation
        log.events.append(line)
    return log


def read_histories(paths: Sequence[Path]) -> Histories:
    """Read all history files into one history; their clients use the same clock."""
    if not paths:
        return Histories(error=f"{HISTORY} is missing. Run the client with --history.")
    if empty := next((path for path in paths if not any(read_lines(path))), None):
        return Histories(error=f"{empty.name} is empty, so no operation of a client was recorded.")
    if other := next(filter(is_jepsen, paths), None):
        if len(paths) > 1:
            raise SettingsError(f"{other.name} is not the only history. Check each one alone: raftlab verify FILE")
        operations, has_transactions = read_jepsen(other)
        return Histories(operations, by_jepsen=True, limit=TRANSACTIONS if has_transactions else "")
    try:
        operations = read_history(chain.from_iterable(map(read_objects, paths)))
    except HistoryError as error:
        return Histories(error=str(error))
    gap = ""
    if isinstance(first := operations[0].id, int) and first > 1:
        gap = f"The history begins with operation {first} of a client: older lines are missing."
    return Histories(operations, gap)


def read_faults(folder: Path) -> list[Fault]:
    """Read the faults of an experiment in the order of time."""
    return sorted(_decode_lines(folder / FAULTS_FILE, Fault), key=lambda fault: fault.ts)


def _decode_lines(path: Path, kind: type[Kind]) -> list[Kind]:
    """Decode each line; none without the file. Raises SettingsError."""
    found = []
    for place, text in read_lines(path) if path.exists() else []:
        try:
            found.append(msgspec.json.decode(text, type=kind))
        except (msgspec.DecodeError, UnicodeEncodeError, RecursionError) as error:
            raise SettingsError(
                text_problem(place, text)
                or f"{place}: not a valid {kind.__name__.lower()}: {error}. Use the file as the experiment wrote it."
            ) from None
    return found
