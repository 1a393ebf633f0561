"""Write the collected files into a run's directory.

A recovery or restore begins a new cluster, whose terms and entries may contradict the earlier ones. All that is about
the earlier cluster therefore goes into cluster/, where nothing is checked.
"""

from pathlib import Path

from raftlab.clusters.evidence.container_log import Output, lines_of, save_log, without_earlier_cluster
from raftlab.clusters.evidence.containers import Container
from raftlab.clusters.evidence.stretches import last_recovery
from raftlab.verdict.parsers.evidence_file import LogFile
from raftlab.verdict.parsers.lines import json_object
from raftlab.verdict.reading.gather import CLUSTER_FOLDER, SITUATIONS_FILE
from raftlab.verdict.times import to_unix_s

Logs = dict[Container, list[Output]]


def save_files(logs: Logs, scenarios: list[Path], folder: Path, now: str) -> tuple[LogFile, ...]:
    """Save and describe each log. `scenarios` are directories that may hold the files of the fault scenario."""
    recovered = last_recovery(output.lines for outputs in logs.values() for output in outputs)
    for scenario in scenarios:
        logs = logs | _read_scenario(scenario, recovered)

    has_earlier_client = bool(recovered) and _first_request_s(logs) < to_unix_s(recovered)
    files = []
    for container, outputs in logs.items():
        if container.role in ("client", "history") and has_earlier_client:
            files.append(save_log(_set_aside(container, container.path), outputs, folder, now))
            continue

        current = without_earlier_cluster(outputs, recovered) if container.role == "node" else outputs
        files.append(save_log(container, current, folder, now))
        if current != outputs:
            files.append(save_log(_set_aside(container, f"{container.pod}.whole.log"), outputs, folder, now))
    return tuple(files)


def _set_aside(container: Container, name: str) -> Container:
    return container._replace(role="other", path=f"{CLUSTER_FOLDER}/{name}")


def _read_scenario(source: Path, recovered: str) -> Logs:
    visible = sorted(source.glob("[!.]*"))
    texts = {path.name: path.read_text(encoding="utf-8", errors="surrogateescape") for path in visible}
    begin = (json_object(texts.get(SITUATIONS_FILE, "")) or {}).get("begin")
    prefix = f"{CLUSTER_FOLDER}/" if begin and begin < recovered else ""

    files = {name: Container("", "", "other", prefix + name, "stopped") for name in texts}
    return {file: [Output(None, lines_of(texts[name]))] for name, file in files.items()}


def _first_request_s(logs: Logs) -> float:
    """When the test client began, in Unix time; infinity if it recorded nothing."""
    histories = (output for container, outputs in logs.items() if container.role == "history" for output in outputs)
    operations = (json_object(line) or {} for history in histories for line in history.lines)
    return next((operation["call"] / 1e9 for operation in operations if "call" in operation), float("inf"))
