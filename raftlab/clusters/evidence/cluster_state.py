"""The files in cluster/. A run folder is handed in, so they have no secret, and nothing about other workloads."""

import json
from collections.abc import Callable
from functools import partial
from typing import Any

import yaml

from raft_zmq.errors import RaftLabError
from raftlab.base import portable_yaml
from raftlab.clusters import programs
from raftlab.clusters.evidence.allowed import allowed_event, allowed_fields, allowed_values
from raftlab.clusters.kubernetes import helm
from raftlab.clusters.kubernetes.diagnosis.objects import KubernetesEvent
from raftlab.clusters.kubernetes.objects import Object, name_of
from raftlab.clusters.kubernetes.release import Release

KINDS = "statefulsets,pods,services,pvc,poddisruptionbudgets"


def state_files(release: Release, selector: str, objects: list[Object]) -> dict[str, Callable[[], str]]:
    """Map the name of each file in cluster/ to a function that returns its contents.

    `selector` selects the chart's objects, and `objects` has its pods and nodes.
    """
    values = helm.command(release, "get", "values", "--all", "--output=json", release.name)
    describe = [*release.command, "get", KINDS, selector, "--output=json"]
    events = [*release.command, "get", "events", "--sort-by=.lastTimestamp", "--output=json"]
    return {
        "describe.txt": partial(_output, describe, _own_objects),
        "events.txt": partial(_output, events, partial(_own_events, objects)),
        "nodes.txt": partial(_output, [*release.command, "get", "nodes", "--output=wide"]),
        "versions.yaml": partial(_output, [*release.command, "version", "--output=yaml"]),
        "values.yaml": partial(_output, values, _own_values),
        "versions-helm.txt": partial(_output, helm.command(release, "version")),
    }


def _output(command: list[str], select: Callable[[str], str] = str) -> str:
    try:
        text, error = programs.capture(command)
        return (select(text) if text else "") + error
    except (RaftLabError, ValueError, yaml.YAMLError) as error:  # the logs are useful even without Helm
        return str(error) if isinstance(error, RaftLabError) else f"Unexpected output from {command[0]}."


def _own_objects(listed: str) -> str:
    return portable_yaml.dump_all(map(allowed_fields, json.loads(listed)["items"]))


def _own_events(objects: list[Object], listed: str) -> str:
    """Format the Kubernetes events in the JSON `listed` that concern these objects, their claims or their owners.

    They are filtered here because kubectl cannot select events by label.
    """
    names = {name_of(found) for found in objects}
    names |= {f"data-{name}" for name in names}
    names |= {owner.get("name") for found in objects for owner in found["metadata"].get("ownerReferences", ())}

    lines = []
    for event in json.loads(listed)["items"]:
        about = event["involvedObject"]
        if about.get("name") in names:
            seen = event.get("lastTimestamp") or event.get("eventTime")
            reason, message = allowed_event(KubernetesEvent(event["reason"], event.get("message", "")))
            lines.append(f"{seen}  {event['type']:<8} {reason:<24} {about['name']}: {message}\n")
    return "".join(lines)


def _own_values(written: str) -> str:
    return portable_yaml.dump(allowed_values(_find_chart(yaml.safe_load(written))))


def _find_chart(values: Any) -> Object:
    """The values of this chart, which may be a subchart with any alias."""
    if not isinstance(values, dict):
        return {}
    if {"replicas", "raft", "auth", "storage"} <= values.keys():
        return values
    return next(filter(None, map(_find_chart, values.values())), {})
