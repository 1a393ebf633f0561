"""The options of `raftlab experiment run`, quoted for a shell."""

import os
import shlex
from typing import TypedDict


class Request(TypedDict):
    """As in meta/argument_specs.yml."""

    platform: str
    context: str
    namespace: str
    release: str
    server: str
    registry: str
    time_limit: str


def options(request: Request) -> str:
    """For the lab's own run."""
    server = request["server"]
    words = ["--on=local" if request["platform"] == "local" else "--on=kubernetes"]
    if server:
        words += ["--server", os.path.realpath(server)]
        words += ["--registry", request["registry"], "--time-limit", request["time_limit"]]
    if request["platform"] != "local":
        release = "" if server else request["release"]
        words += [f"--context={request['context']}", f"--namespace={request['namespace']}", f"--release={release}"]
    return _quoted(words)


def selection(request: Request) -> str:
    """The fewest with which the user repeats an experiment on the same server and cluster."""
    words = ["--server", request["server"]]
    if request["platform"] != "local":
        words += ["--on", "kubernetes"]
    if request["platform"] == "kubernetes":
        words += ["--context", request["context"], "--namespace", request["namespace"]]
        words += ["--registry", request["registry"]]
    return _quoted(words)


def _quoted(words: list[str]) -> str:
    return shlex.join(map(str, words))  # YAML makes a number of a name such as 2027


class FilterModule:
    """Ansible loads these filters with the role."""

    def filters(self) -> dict[str, object]:
        return {"experiment_options": options, "experiment_selection": selection}
