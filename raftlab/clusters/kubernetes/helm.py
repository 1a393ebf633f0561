"""Helm's command line, and its records of releases."""

import json

from raftlab.clusters.kubernetes.objects import labels_of
from raftlab.clusters.kubernetes.release import Release

RECORDS = "owner=helm"  # selects the Secrets in which Helm records its releases


def command(release: Release, *arguments: str) -> list[str]:
    """Helm's command for the release's cluster and namespace."""
    context = [f"--kube-context={release.context}"] if release.context else []
    return ["helm", *context, f"--namespace={release.namespace}", *arguments]


def releases(cluster: Release, selector: str = RECORDS) -> list[tuple[str, str]]:
    """The namespace and the name of each release, in any state. `helm list` needs other options in Helm 3 and 4."""
    output = cluster.kubectl("get", "secrets", "--all-namespaces", "-ojson", f"--selector={selector}")
    records = json.loads(output)["items"]
    return sorted({(record["metadata"]["namespace"], labels_of(record)["name"]) for record in records})


def forget(release: Release, name: str) -> None:
    """Free a release's name. Unlike `helm uninstall`, this deletes none of its objects."""
    release.kubectl("delete", "secrets", f"--selector={RECORDS},name={name}")
