"""The error of a failed task, as a person reads it."""

import re
from typing import Any

from ansible.playbook.task import Task

EVIDENCE_LINES = 20  # lines shown from the end of a failed command's output
FAILED_PULL = re.compile(
    r"""command\ "docker\ pull                      # kind
      | Unable\ to\ find\ image .* \n .* Error      # docker create
      | >\ \[internal\]\ load\ metadata\ for        # BuildKit, in its summary of the failed step
      | Step\ \S+\ :\ FROM\ .* \s* \Z               # the classic builder, whose output ends with that step
    """,
    re.VERBOSE,
)
PULL_ADVICE = (
    "Docker could not pull an image. If the registry limits the pulls from your network, run `docker login`. "
    "Otherwise, check the image's name, the connection, and the proxy in Docker's own settings. Then try again.\n"
    "To run the lab without images, set LAB_PLATFORM=local."
)


def describe_failure(task: Task, failed: dict[str, Any]) -> str:
    """Return the error of a task or of an item of its loop. Several steps pull images, so that advice is here."""
    error = _error_of(task, failed)
    is_pull = any(FAILED_PULL.search(str(failed.get(part))) for part in ("msg", "stderr", "stdout"))
    return f"{error}\n\n{PULL_ADVICE}" if is_pull else error


def _error_of(task: Task, failed: dict[str, Any]) -> str:
    """Return a self-explanatory task's message, or the output of a failed module."""
    message = str(failed.get("msg", "")).strip()
    if task.action in ("ansible.builtin.assert", "ansible.builtin.fail"):
        return message
    if message == "Error executing command.":  # Ansible does not say why
        program = failed["cmd"][0]
        return f"{task.name}: {program} is not on PATH. Install it. `make tools` installs kind, helm and kubectl."
    output = str(failed.get("stderr") or failed.get("stdout") or "").splitlines()
    if len(output) > EVIDENCE_LINES:
        output = [f"(the last {EVIDENCE_LINES} of {len(output)} lines)", *output[-EVIDENCE_LINES:]]
    return "\n".join([f"{task.name}: {message}", *output])
