"""What a run deployed, according to its node logs and the files in its `cluster` directory."""

import re
from pathlib import Path

from raft_zmq.events import NodeStarted
from raftlab.verdict.facts import NodeLog, Run
from raftlab.verdict.words import counted, in_order, listed

# The file also holds kubectl's warnings, so it is not always valid YAML.
_SERVER_VERSION = re.compile(r"^serverVersion:\n(?: .*\n)*? +gitVersion: (\S+)", re.MULTILINE)


def describe_deployment(folder: Path, run: Run) -> str:
    """Return a few sentences, or "" if the run has no real nodes that logged events."""
    nodes = in_order(log.node for log in run.logs if log.events or log.earlier_events)
    if run.simulated or not nodes:
        return ""

    starts = [start for log in run.logs for start in _starts(log)]
    sentences = [f"{counted(len(nodes), 'node')} ({listed(nodes)}){_platform(folder / 'cluster')}."]
    if run.manifest and run.manifest.release:
        sentences.append(f"Helm release: {run.manifest.release}, in namespace {run.manifest.namespace}.")
    if versions := sorted({start.version for start in starts}, key=_oldest_first):
        sentences.append(f"Version: raft-zmq {listed(versions)}.")
    if implementations := {start.implementation for start in starts} - {""}:
        sentences.append(f"Raft implementation: {listed(sorted(implementations))}.")
    return " ".join(sentences)


def _starts(log: NodeLog) -> list[NodeStarted]:
    """The starts of the processes that ran during the period that is judged."""
    earlier = [line.event for line in log.earlier_events if isinstance(line.event, NodeStarted)]
    during = [line.event for line in log.events if isinstance(line.event, NodeStarted)]
    return earlier[-1:] + during


def _oldest_first(version: str) -> tuple[list[int], str]:
    """A sort key that puts "0.9.0+2415d676" before "0.10.0". It accepts any text, because that comes from a log."""
    release = version.partition("+")[0]
    return [int(number) for number in re.findall(r"\d{1,9}", release)], version


def _platform(cluster: Path) -> str:
    """Return a phrase such as " on Kubernetes" that says where the nodes ran; "" if that is unknown.

    The role `logs` writes a different list of versions on each platform.
    """
    if (cluster / "versions.txt").exists():
        return " as local processes"

    try:
        versions = (cluster / "versions.yaml").read_text(encoding="utf-8", errors="replace")
    except OSError:
        return ""
    found = _SERVER_VERSION.search(versions)
    return f" on Kubernetes {found[1]}" if found else " on Kubernetes"
