"""Access to a Helm release through kubectl, and the `raftlab kill` command."""

import contextlib
import copy
import os
import re
import subprocess
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any, Self

import click
import yaml

from raft_zmq.errors import RaftLabError
from raftlab.clusters import programs
from raftlab.clusters.kubernetes.pod_proxy import PodProxy, start_proxy

NAMESPACE = "raft"  # of the lab
TIMEOUT_S = 60.0
KILLED = 137  # exit code of a command whose container was killed
# kubectl logs each failed attempt to reach the cluster before it prints that error once more.
_REDUNDANT = re.compile(r"command terminated|E\d{4} .*couldn't get current server API group list")
_CHECKOUT = Path(__file__).parents[3]
_LAB = _CHECKOUT if (_CHECKOUT / "site.yml").exists() else Path()  # an installed package runs in the lab's directory
KIND = _LAB / "build" / "kind.yaml"  # `make lab` writes it, and `make destroy` deletes it


def lab_context() -> str:
    """The context of this checkout's lab on kind; "" if it has none."""
    return f"kind-{yaml.safe_load(KIND.read_text(encoding='utf-8')).get('name', 'raft-lab')}" if KIND.exists() else ""


def current_context() -> str:
    """The context that kubectl uses by default; "" if there is none, as in a pod."""
    return programs.capture(["kubectl", "config", "current-context"])[0].strip()


class Release:
    """A release in this namespace. An empty `context` is kubectl's current one, and an empty `name` the only one."""

    def __init__(self, context: str = "", namespace: str = NAMESPACE, name: str = "") -> None:
        self.context, self.namespace, self.name = context, namespace, name
        self.command = ["kubectl", *([f"--context={context}"] if context else []), f"--namespace={namespace}"]
        self.proxy: PodProxy | None = None
        # A kuberc can change the default of any option. The one in Kubernetes' manual makes `delete` ask first.
        os.environ["KUBERC"] = "off"

    @property
    def is_on_kind(self) -> bool:
        return self.context.startswith("kind-")

    def named(self, name: str) -> Self:
        release = copy.copy(self)
        release.name = name
        return release

    @contextlib.contextmanager
    def proxied(self) -> Iterator[None]:
        """Make polling pods and logs cheap during the body. kubectl repeats a failed read, and explains the error."""
        with start_proxy(self.command, self.namespace) as self.proxy:
            try:
                yield
            finally:
                self.proxy = None

    def kubectl(self, *arguments: str, text: str | None = None, timeout_s: float = TIMEOUT_S, accept: int = 0) -> str:
        """Run kubectl with `text` as input, and return its output.

        Raises RaftLabError unless it exits with 0 or `accept`.
        """
        command = [*self.command, *arguments]
        try:
            done = programs.run(command, input=text, timeout=timeout_s, encoding="utf-8", errors="replace")
        except subprocess.TimeoutExpired:
            raise RaftLabError(f"No response within {timeout_s:g} s: {' '.join(command)}") from None
        if done.returncode not in (0, accept):
            raise RaftLabError(_problem(done.stderr))
        return done.stdout

    def capture(self, *arguments: str) -> tuple[str, str]:
        """The output of kubectl, even if it fails, and its error message."""
        return programs.capture([*self.command, *arguments])

    def security_level(self) -> str:
        """The namespace's Pod Security level; "" if it has none or cannot be read."""
        level = r"--output=jsonpath={.metadata.labels.pod-security\.kubernetes\.io/enforce}"
        with contextlib.suppress(RaftLabError):
            return self.kubectl("get", "namespace", self.namespace, "--ignore-not-found", level)
        return ""

    def may_limit_resources(self) -> bool:
        """Whether the namespace has a LimitRange or a ResourceQuota; True if they cannot be listed."""
        with contextlib.suppress(RaftLabError):
            return bool(self.kubectl("get", "limitranges,resourcequotas", "--output=name"))
        return True

    def may(self, verb: str, kind: str) -> bool:
        """Whether the user has this permission in the namespace."""
        return self.kubectl("auth", "can-i", verb, kind, accept=1).startswith("yes")

    def raftctl(self, pod: str, *arguments: str, accept: int = 0) -> str:
        return self.kubectl("exec", pod, "--container=raft", "--", "raftctl", *arguments, accept=accept)


def announce_target(release: Release, what: str) -> None:
    """Say where a command is about to inject faults. `what` is a release or a workload, as in "release raft"."""
    context = release.context or current_context()
    cluster = f"context {context}" if context else "kubectl's default cluster"
    click.echo(f"Target: {what} in namespace {release.namespace} of {cluster}")


def _problem(stderr: str) -> str:
    """The whole error message. Its cause is often in the first line, and only a hint in the last."""
    lines = [explain(line) for line in stderr.strip().splitlines() if not _REDUNDANT.match(line)]
    return "\n".join(lines) or stderr.strip() or "kubectl failed without a message."


def explain(problem: str) -> str:
    """Rephrase the node's message about its setting in terms of the Helm value."""
    if "fault_injection" in problem:
        return (
            "This release does not allow fault injection. To enable it, set the Helm value raft.fault_injection to "
            "true."
        )
    return problem


def release_options(command: Callable[..., Any]) -> Callable[..., Any]:
    """Add the options that select a release."""
    command = click.option(
        "--context",
        default=lab_context,
        show_default=False,
        help="kubectl context (default: this checkout's lab on kind, otherwise the current context).",
    )(command)
    return click.option("--namespace", "-n", default=NAMESPACE, help="Namespace of the pods.")(command)


release_name_option = click.option(
    "--release", default="", show_default=False, help="Name of the Helm release, if the namespace has several."
)


@click.command()
@click.argument("pods", metavar="POD...", nargs=-1, required=True)
@release_options
def kill(pods: Sequence[str], context: str, namespace: str) -> None:
    """Simulate a crash: kill a node's process on Kubernetes.

    For example, `raftlab kill raft-0` sends SIGKILL.

    Kubernetes then restarts the container. `kubectl delete pod` does not simulate a crash, even with --force: the node
    receives SIGTERM, and a leader transfers its leadership before it exits.

    The Helm value raft.fault_injection must be true, as in the lab.
    """
    release = Release(context, namespace)
    announce_target(release, f"{'pods' if pods[1:] else 'pod'} {', '.join(pods)}")

    for pod in pods:
        release.raftctl(pod, "fault", pod, "kill", accept=KILLED)
        click.echo(f"Killed {pod}.")
