"""Write the collected files into a run's directory.

A recovery or restore begins a new cluster, whose terms and entries may contradict the earlier ones. All that is about
the earlier cluster therefore goes into cluster/, where nothing is checked.
"""

import shutil
from pathlib import Path

from raftlab.checker.formats.evidence_file import LogFile
from raftlab.checker.formats.lines import json_object
from raftlab.checker.reading.gather import CLUSTER_FOLDER, SITUATIONS_FILE
from raftlab.checker.times import to_unix_s
from raftlab.evidence.container_log import Output, save_log, without_earlier_cluster
from raftlab.evidence.containers import Container
from raftlab.evidence.stretches import last_recovery

Logs = dict[Container, list[Output]]


def save_files(logs: Logs, scenarios: list[Path], folder: Path, now: str) -> tuple[LogFile, ...]:
    """Save and describe each log. `scenarios` are directories that may hold the files of the fault scenario."""
    recovered = last_recovery(output.lines for outputs in logs.values() for output in outputs)
    for scenario in scenarios:
        _copy_scenario(scenario, folder, recovered)

    has_earlier_client = bool(recovered) and _first_request_s(logs) < to_unix_s(recovered)
    files = []
    for container, outputs in logs.items():
        if container.role in ("client", "history") and has_earlier_client:
            files.append(save_log(_set_aside(container, container.path), outputs, folder, now))
            continue

        current = without_earlier_cluster(outputs, recovered)
        files.append(save_log(container, current, folder, now))
        if current != outputs:
            files.append(save_log(_set_aside(container, f"{container.pod}.whole.log"), outputs, folder, now))
    return tuple(files)


def _set_aside(container: Container, name: str) -> Container:
    return container._replace(role="other", path=f"{CLUSTER_FOLDER}/{name}")


def _copy_scenario(source: Path, folder: Path, recovered: str) -> None:
    situations = source / SITUATIONS_FILE
    record = json_object(situations.read_text(encoding="utf-8")) if situations.exists() else None
    is_earlier = record and "" < record.get("begin", "") < recovered

    for file in source.glob("*"):
        shutil.copy(file, folder / CLUSTER_FOLDER if is_earlier else folder)


def _first_request_s(logs: Logs) -> float:
    """When the test client began, in Unix time; infinity if it recorded nothing."""
    histories = (output for container, outputs in logs.items() if container.role == "history" for output in outputs)
    operations = (json_object(line) or {} for history in histories for line in history.lines)
    return next((operation["call"] / 1e9 for operation in operations if "call" in operation), float("inf"))
