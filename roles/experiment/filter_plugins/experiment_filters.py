"""The options of `raftlab experiment run`, quoted for a shell."""

import os
import shlex
from collections.abc import Mapping
from typing import Any

TIME_LIMIT = "20m"


def options(lab: Mapping[str, Any]) -> str:
    """For the lab's own run."""
    words = ["--on=local" if lab["platform"] == "local" else "--on=kubernetes"]
    if lab["server"]:
        words += ["--server", lab["server"], "--registry", lab["image_registry"], "--time-limit", TIME_LIMIT]
    if lab["platform"] != "local":
        release = "" if lab["server"] else lab["release"]
        words += [f"--context={lab['context']}", f"--namespace={lab['namespace']}", f"--release={release}"]
    return shlex.join(words)


def selection(lab: Mapping[str, Any]) -> str:
    """The fewest with which the user repeats an experiment on the same server and cluster."""
    words = ["--server", os.path.relpath(lab["server"])]
    if lab["platform"] != "local":
        words += ["--on", "kubernetes"]
    if lab["platform"] == "kubernetes":
        words += ["--context", lab["context"], "--namespace", lab["namespace"], "--registry", lab["image_registry"]]
    return shlex.join(words)


class FilterModule:
    """Ansible loads these filters with the role."""

    def filters(self) -> dict[str, object]:
        return {"experiment_options": options, "experiment_selection": selection}
