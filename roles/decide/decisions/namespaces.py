"""Whether the lab may use its namespace."""

import json
import shlex
from typing import Literal, NamedTuple

from roles.decide.decisions.labs import OWNER
from roles.decide.decisions.request import RefusalError
from roles.decide.decisions.run import Run
from roles.decide.decisions.target import Target, kubectl

CLAIM = "raft-zmq/checkout"  # the annotation that names the checkout whose lab runs there

# The lab has created it (label managed-by), or the user has given it to the lab (label used-by).
Origin = Literal["missing", "created", "given"]


class Namespace(NamedTuple):
    """One that the lab may use."""

    origin: Origin
    is_claimed: bool  # by this checkout


def check_owner(run: Run, target: Target) -> Namespace:
    """Raises RefusalError if the namespace is anybody else's."""
    name, context = run.settings.namespace, shlex.quote(target.context)
    found = run.machine.read(*kubectl(run, target), "get", "namespace", name, "--ignore-not-found", "--output=json")
    if not found:
        return Namespace("missing", is_claimed=False)

    metadata = json.loads(found)["metadata"]
    labels, checkout = metadata.get("labels", {}), metadata.get("annotations", {}).get(CLAIM, "")
    if OWNER not in (labels.get("managed-by"), labels.get("used-by")):
        raise RefusalError(
            f"namespace {name}: it already exists but does not belong to the lab. Choose another lab_namespace. "
            f"To let the lab use this one, run `kubectl --context {context} label namespace {name} used-by={OWNER}`. "
            f"The lab then injects faults into the release {run.settings.release}, "
            "and can delete it with its volumes and keys. It changes nothing else."
        )
    if checkout not in ("", run.machine.checkout):
        raise RefusalError(
            f"Namespace {name} holds the lab of {checkout}. Choose another namespace with `-e lab_namespace=NAME`. "
            "To replace that lab and delete its data, first run "
            f"`kubectl --context {context} annotate namespace {name} {CLAIM}-`."
        )
    return Namespace("created" if labels.get("managed-by") == OWNER else "given", is_claimed=bool(checkout))
