"""What must hold after every procedure."""

from collections import Counter

import yaml

from tests.kind.release import wait_for
from tests.kind.sequences.admin import Admin


def check_promises(admin: Admin) -> None:
    wait_for_ready_voters(admin)
    assert not crowded_pods(admin), f"one machine holds a majority: {admin.nodes.machines()}"
    _check_values(admin)

    admin.nodes.wait_for_keys()
    _check_keys(admin)

    admin.shop.wait_for_invoice()
    _check_backup_schedule(admin)


def wait_for_ready_voters(admin: Admin) -> None:
    names = admin.node_names()

    def ready_voters() -> list[str]:
        statuses = admin.nodes.statuses()
        return [name for name, status in statuses.items() if status["ready"] and sorted(status["voters"]) == names]

    admin.nodes.wait_until_ready()
    wait_for(lambda: ready_voters() == names, 120, f"{len(names)} ready voters")


def crowded_pods(admin: Admin) -> list[str]:
    """Return the pods on a machine that holds a majority, which three machines never require."""
    machines = admin.nodes.machines()
    counts = Counter(machines.values())
    return [pod for pod, machine in machines.items() if 2 * counts[machine] > len(machines)]


def _check_values(admin: Admin) -> None:
    installed = yaml.safe_load(admin.nodes.helm("get", "values", "raft", "--output=yaml"))
    assert installed == admin.values(), f"the release has the values {installed}, instead of {admin.values()}"

    limit = installed.get("resources", {}).get("limits", {}).get("memory", "1Gi")
    limits_gib = {status["memory_limit_bytes"] >> 30 for status in admin.nodes.statuses().values()}
    assert limits_gib == {int(limit.removesuffix("Gi"))}, f"the nodes have {limits_gib} GiB, instead of {limit}"


def _check_keys(admin: Admin) -> None:
    """A rejected key gets no response, which proves something only while the valid keys get one."""
    valid = {client: admin.configuration(client) for client in admin.clients}

    def all_clients_read() -> bool:
        results = admin.nodes.read_markers(valid | admin.retired_configurations)
        for client in admin.retired_configurations:
            assert results.pop(client) is None, f"a retired key reads data: {client}"
        for markers in results.values():
            assert markers in (None, admin.markers), f"the cluster has {markers}, instead of {admin.markers}"
        return None not in results.values()

    wait_for(all_clients_read, 60, f"a response to the clients {admin.clients}")


def _check_backup_schedule(admin: Admin) -> None:
    """Take a backup as the schedule would."""
    schedule = admin.nodes.get("cronjob", "raft-backup")["spec"]["schedule"]
    assert schedule == admin.values()["backup"]["schedule"], f"backups have the schedule {schedule}"

    admin.nodes.kubectl("create", "job", "due", "--from=cronjob/raft-backup")
    admin.nodes.kubectl("wait", "job/due", "--for=condition=complete", "--timeout=120s")
    admin.nodes.kubectl("delete", "job/due")
