"""Check a pod against the Pod Security Standard `restricted`."""

RESTRICTED_VOLUMES = {"configMap", "csi", "downwardAPI", "emptyDir", "ephemeral", "persistentVolumeClaim", "projected",
                      "secret"}  # fmt: skip


def violations(pod):
    """List what the standard `restricted` forbids, and root file systems that are not read-only."""
    found = [f"{name} is on" for name in ("hostNetwork", "hostPID", "hostIPC") if pod.get(name)]
    context = pod.get("securityContext", {})
    if context.get("seccompProfile", {}).get("type") not in ("RuntimeDefault", "Localhost"):
        found.append("no seccomp profile")
    if not context.get("runAsNonRoot") or context.get("runAsUser") == 0:
        found.append("may run as root")
    for volume in pod.get("volumes", []):
        found += [f"volume of type {kind}" for kind in set(volume) - {"name"} - RESTRICTED_VOLUMES]
    for container in pod.get("initContainers", []) + pod["containers"]:
        own = container.get("securityContext", {})
        if own.get("allowPrivilegeEscalation") is not False:
            found.append("may gain privileges")
        if own.get("capabilities") != {"drop": ["ALL"]}:
            found.append("keeps capabilities")
        if not own.get("readOnlyRootFilesystem"):
            found.append("may write to its root file system")
        if own.get("privileged") or own.get("runAsUser") == 0:
            found.append("is privileged")
        found += ["uses a port of the machine" for port in container.get("ports", []) if port.get("hostPort")]
    return found
