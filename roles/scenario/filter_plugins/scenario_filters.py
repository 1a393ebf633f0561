"""Read the client's output and the status of its pod."""

import re
from typing import Any

# A step's title and the duration at its end, as client/scenario_log.py prints them
PASSED_STEP = re.compile(r"^Step (\d+: [^\n]+)$.*?^    ok \(([^)]+)\)$", re.MULTILINE | re.DOTALL)
START_ERRORS = ("ErrImagePull", "ImagePullBackOff", "InvalidImageName", "CreateContainerConfigError")


def step_table(output: str) -> str:
    """One line for each step that passed, with its duration."""
    return "".join(f"{title:<52} {duration:>8}\n" for title, duration in PASSED_STEP.findall(output))


def start_errors(pod_status: dict[str, Any]) -> str:
    """Why the pod's containers cannot start, or "" if it is worth waiting for them."""
    containers = [*pod_status.get("initContainerStatuses", []), *pod_status.get("containerStatuses", [])]

    errors = []
    for container in containers:
        waiting = container.get("state", {}).get("waiting", {})
        if waiting.get("reason") in START_ERRORS:
            errors.append(waiting["reason"])
    return ", ".join(errors)


class FilterModule:
    """Ansible loads these filters with the role."""

    def filters(self) -> dict[str, object]:
        return {
            "scenario_step_table": step_table,
            "scenario_start_errors": start_errors,
        }
