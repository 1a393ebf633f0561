"""Show why a deployment does not work, from its Kubernetes objects and logs. Nothing here assumes the lab's chart.

Start with `RULES` below. `reading.py` fetches the objects, and `watching.py` repeats the diagnosis during a wait.
"""

from raftlab.clusters.kubernetes.diagnosis import dns, machines, missing_pods, pods, services, volumes
from raftlab.clusters.kubernetes.diagnosis.finding import Finding
from raftlab.clusters.kubernetes.diagnosis.objects import Objects

# The first three report what Kubernetes says. The others find mistakes about which it says nothing.
RULES = (
    machines.unready_machines,
    missing_pods.missing_pods,
    pods.unready_pods,
    services.selectors_without_pods,
    dns.names_that_do_not_resolve,
    services.wrong_ports,
    volumes.data_without_a_volume,
)


def diagnose(objects: Objects) -> list[Finding]:
    """All findings, beginning with those that cannot heal."""
    findings = [finding for rule in RULES for finding in rule(objects)]
    return sorted(findings, key=lambda finding: finding.may_heal)
