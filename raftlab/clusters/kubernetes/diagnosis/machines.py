"""Pods whose machine has stopped, or has lost contact with Kubernetes."""

from collections.abc import Iterator

from raftlab.clusters.kubernetes.diagnosis.finding import Finding, target_of
from raftlab.clusters.kubernetes.diagnosis.objects import Objects
from raftlab.clusters.kubernetes.objects import is_on_unready_machine

UNREADY_MACHINE = "A pod's machine is not ready."


def unready_machines(objects: Objects) -> Iterator[Finding]:
    """Yield a finding for each pod on such a machine. Deleted pods count, because they stay until it is back."""
    for pod in filter(is_on_unready_machine, objects.pods):
        machine = pod["spec"]["nodeName"]
        yield Finding(
            problem=UNREADY_MACHINE,
            target=target_of(pod),
            evidence=f"It is on {machine}",
            fix="Check that the machine runs and can reach the control plane.",
            look=("describe", f"node/{machine}"),
        )
