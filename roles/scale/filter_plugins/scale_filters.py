"""The state of the cluster, from the nodes that responded to `raftctl status`."""

from typing import Any

Status = dict[str, Any]


def newest_leader(statuses: list[Status]) -> Status:
    """The leader's status, or {}. A partitioned leader of an earlier term may not have stepped down yet."""
    leaders = [status for status in statuses if status["role"] == "leader"]
    return max(leaders, key=lambda leader: leader["term"], default={})


def unready_voters(statuses: list[Status]) -> list[str]:
    """The voters in the leader's configuration that are not ready, or did not respond."""
    voters = newest_leader(statuses).get("voters", [])
    ready = {status["node_id"] for status in statuses if status["ready"]}
    return [voter for voter in voters if voter not in ready]


class FilterModule:
    """Ansible loads these filters with the role."""

    def filters(self) -> dict[str, object]:
        return {"scale_newest_leader": newest_leader, "scale_unready_voters": unready_voters}
