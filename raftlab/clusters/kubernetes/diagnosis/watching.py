"""Repeat the diagnosis during a wait, and end the wait once a finding has lasted longer than its timeout."""

import math
import shlex
import time
from collections.abc import Callable, Collection, Sequence

import click

from raft_zmq.errors import RaftLabError
from raftlab.clusters.kubernetes.diagnosis import diagnose
from raftlab.clusters.kubernetes.diagnosis.finding import LABEL_COLUMNS, Finding, explain
from raftlab.clusters.kubernetes.diagnosis.objects import Objects
from raftlab.clusters.kubernetes.release import Release

INTERVAL_S = 4.0  # a diagnosis takes CPU time from the pods
SILENCE_S = 30.0  # each stage of a normal start takes less; show what the pods still wait for after this time


class PodsError(RaftLabError):
    """Kubernetes cannot run these pods right now. Other pods, or a later attempt, may succeed."""


class DeploymentError(PodsError):
    """The `findings` have ended a wait, or remained at its timeout."""

    def __init__(self, release: Release, findings: Sequence[Finding]) -> None:
        self.findings = findings
        self.command = shlex.join([*release.command, *findings[0].arguments])
        super().__init__(f"{explain(findings)}\n{'  Look with':<{LABEL_COLUMNS}}{self.command}")


def watch(
    release: Release,
    read: Callable[[], Objects],
    is_done: Callable[[float], object],
    timeout_s: float,
    *,
    verifies: bool = False,
    ends_on: Collection[str] = (),
    show: Callable[[str], None] = click.echo,
) -> list[Finding]:
    """Wait for `is_done`, which may block for the time that it is given. Raises PodsError.

    With `verifies`, the objects must then also be free of mistakes. Returns the suspicions that remain unproven.
    The problems in `ends_on` end the wait at once, even if they may heal.
    """
    began_s = time.monotonic()
    first_seen_s: dict[tuple[str, str, bool], float] = {}
    show_at_s: dict[str, float] = {}  # by gist; never reset, because a crash loop alternates between states
    while True:
        next_s = time.monotonic() + INTERVAL_S
        has_happened = is_done(INTERVAL_S)
        if has_happened and not verifies:
            return []

        findings = diagnose(read())
        if ending := [found for found in findings if found.problem in ends_on]:
            raise DeploymentError(release, ending)

        now_s = time.monotonic()
        first_seen_s = {_key(found): first_seen_s.get(_key(found), now_s) for found in findings}
        if final := [found for found in findings if now_s - first_seen_s[_key(found)] >= found.timeout_s]:
            raise DeploymentError(release, final)
        if has_happened and all(found.may_heal for found in findings):
            return [found for found in findings if found.is_mistake]

        if now_s - began_s > timeout_s:
            raise DeploymentError(release, findings) if findings else _timed_out(release, timeout_s)

        for found in findings:
            stalled_s = (began_s if found.has_crashed else now_s) + SILENCE_S
            show_at_s.setdefault(_gist(found), min(stalled_s, began_s + timeout_s / 2))  # even slow progress is shown
        if news := [found for found in findings if now_s >= show_at_s[_gist(found)]]:
            show(f"Waiting up to {timeout_s:g} s. So far:\n{explain(news)}")
            show_at_s |= dict.fromkeys(map(_gist, news), math.inf)
        time.sleep(max(0.0, next_s - now_s))


def _key(finding: Finding) -> tuple[str, str, bool]:
    return finding.target, finding.field, finding.may_heal  # its timeout starts once healing is unlikely


def _gist(finding: Finding) -> str:
    """What must change for a finding to be shown again. Counters and log lines change all the time."""
    return f"{finding.problem} {finding.warning and finding.warning.reason}"


def _timed_out(release: Release, timeout_s: float) -> PodsError:
    events = shlex.join([*release.command, "events"])
    return PodsError(f"Waited {timeout_s:g} s, but Kubernetes reports no problem with any pod. See `{events}`.")
