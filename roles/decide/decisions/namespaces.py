"""Whether the lab may use its namespace."""

import json
import shlex
from typing import Literal

from roles.decide.decisions.labs import OWNER
from roles.decide.decisions.request import RefusalError
from roles.decide.decisions.run import Run
from roles.decide.decisions.target import Target, kubectl

CLAIM = "raft-zmq/checkout"  # the annotation that names the checkout whose lab runs there

# The lab has created it (label managed-by), or the user has given it to the lab (label used-by).
Ownership = Literal["missing", "created", "given"]


def check_owner(run: Run, target: Target) -> tuple[Ownership, bool]:
    """Also returns whether this checkout has claimed it. Raises RefusalError if it is anybody else's."""
    name, context = run.settings.namespace, shlex.quote(target.context)
    found = run.machine.read(*kubectl(run, target), "get", "namespace", name, "--ignore-not-found", "--output=json")
    if not found:
        return "missing", False

    metadata = json.loads(found)["metadata"]
    labels, user = metadata.get("labels", {}), metadata.get("annotations", {}).get(CLAIM, "")
    if OWNER not in (labels.get("managed-by"), labels.get("used-by")):
        raise RefusalError(
            f"namespace {name}: it already exists but does not belong to the lab. Choose another lab_namespace. "
            f"To let the lab use this one, run `kubectl --context {context} label namespace {name} used-by={OWNER}`. "
            f"The lab then deletes or replaces the release {run.settings.release} with its volumes and keys, "
            "and nothing else."
        )
    if user not in ("", run.machine.checkout):
        raise RefusalError(
            f"Namespace {name} holds the lab of {user}. Choose another namespace with `-e lab_namespace=NAME`. "
            "To replace that lab and delete its data, first run "
            f"`kubectl --context {context} annotate namespace {name} {CLAIM}-`."
        )
    return "created" if labels.get("managed-by") == OWNER else "given", bool(user)
