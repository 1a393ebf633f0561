"""Which cluster a step acts on: a release in kube_context, or else the lab.

                                 -e kube_context=prod    kube_context: prod in an inventory
backup, restore, scale, upgrade  prod                    prod
check, collect_logs              prod                    prod, or the lab if this run has already used it
other steps with a cluster       refused                 the lab
"""

import json
from dataclasses import dataclass

import yaml

from roles.decide.decisions import commands, labs, settings
from roles.decide.decisions.request import ROOT, MisdirectedError, Nodes, RefusalError
from roles.decide.decisions.run import Run

# Only these follow kube_context. All other steps can delete data, so they act only on the lab.
RELEASE_STEPS = {"check", "collect_logs", "backup", "restore", "scale", "upgrade"}
STEPS_WITHOUT_CLUSTER = {"simulate", "validate", "publish", "tools"}
REGISTRY_INSIDE_KIND = "localhost:5001"  # the chart's default, which is valid in every lab cluster

_READING_STEPS = {"check", "collect_logs"}
_STEPS_THAT_KEEP_LOCAL_NODES = RELEASE_STEPS - {"restore"}


@dataclass(frozen=True)
class Target:
    """A step without a cluster has no platform. Only the lab has a registry, and only on kind a cluster's name."""

    platform: str = ""
    context: str = ""
    cluster: str = ""
    registry: str = ""  # from this machine
    registry_inside: str = ""  # from the pods
    is_lab: bool = False


_LOCAL_NODES = Target("local", is_lab=True)


def find(run: Run, step: str) -> Target:
    """Raises RefusalError if the run names another cluster, or if the step needs a lab that does not exist."""
    if step in STEPS_WITHOUT_CLUSTER:
        return Target()

    context = run.request.variables.get("kube_context")
    is_meant = _follows_kube_context(run, step) or "kube_context" in run.request.named_contexts
    if is_meant and not context:  # kubectl would use its current one
        raise MisdirectedError(
            "kube_context: expected a name from `kubectl config get-contexts`, found none. Omit it to select the lab."
        )

    target = Target("kubernetes", str(context)) if _follows_kube_context(run, step) else _find_lab(run, step)
    check_names(run, step, target.context, describe(run, step, target))
    if step in RELEASE_STEPS and _lacks_nodes(run, step, target):
        raise RefusalError(_advice_without_lab(run, target))
    return target


def _follows_kube_context(run: Run, step: str) -> bool:
    if "kube_context" not in run.request.variables or step not in RELEASE_STEPS:
        return False
    if step in _READING_STEPS and run.memory.lab_platform:
        return "kube_context" in run.request.named_contexts
    return True


def _find_lab(run: Run, step: str) -> Target:
    settings.check_for_lab(run.settings)
    platform = _platform(run)
    if platform == "local":
        return _LOCAL_NODES
    if platform == "kubernetes":
        registry = run.settings.registry
        return Target(platform, run.settings.kube_context, registry=registry, registry_inside=registry, is_lab=True)

    name, port = labs.select_lab(run.containers, str(ROOT), run.settings.cluster_name, run.settings.registry_port)
    if _prefers_local_nodes(run, step) and not labs.has_cluster(run.containers, name):
        return _LOCAL_NODES

    if not run.memory.lab_platform and labs.lacks_registry(run.containers, other := run.settings.cluster_name):
        run.notes.append(
            f"This lab is {name}. It leaves the kind cluster {other} alone, because no registry shows who owns it. "
            f"To delete that cluster and its data, run `kind delete cluster --name {other}`."
        )
    return Target(platform, f"kind-{name}", name, f"localhost:{port}", REGISTRY_INSIDE_KIND, is_lab=True)


def _platform(run: Run) -> str:
    asked, machine = run.settings.platform, run.machine
    if asked == "auto" and not run.memory.auto_platform:
        run.memory.auto_platform = "local" if machine.engine.returncode else "kind"
        if machine.engine.returncode:
            run.notes.append(f"The lab uses local processes instead of kind, because {machine.engine_error}.")

    platform = run.memory.auto_platform if asked == "auto" else asked
    if platform != "local" and machine.engine.returncode:
        raise RefusalError(
            f"lab_platform {platform}: expected a container engine, but {machine.engine_error}. "
            "Make that command work, or use LAB_PLATFORM=local."
        )
    return platform


def _prefers_local_nodes(run: Run, step: str) -> bool:
    """`auto` prefers kind. But if local nodes are the only lab, a step that cannot replace them selects them."""
    is_open = run.settings.platform == "auto" and "lab_cluster_name" not in run.request.given
    return is_open and step in _STEPS_THAT_KEEP_LOCAL_NODES and run.machine.has_local_nodes


def describe(run: Run, step: str, target: Target) -> str:
    if target.platform == "local":
        return "local nodes"

    is_for_release = {
        "preflight": not run.settings.server,
        "destroy": target.platform == "kubernetes",
    }.get(step, step in RELEASE_STEPS | {"deploy", "scenario"})
    if is_for_release:
        return f"release {run.settings.release} in namespace {run.settings.namespace} of context {target.context}"
    return f"context {target.context}"


def check_names(run: Run, step: str, context: str, description: str) -> None:
    """Raise MisdirectedError if the run gives a name to a cluster other than the step's."""
    named = dict(run.request.named_contexts)
    if "kube_context" in named and step in RELEASE_STEPS | {"validate"}:
        named.pop("lab_kube_context", None)  # it may only say where the lab is

    for setting, name in named.items():
        if name != context:
            raise MisdirectedError(
                f"{setting} names the cluster {name}, but the target of the step `{step}` would be {description}. "
                f"It has changed nothing.\nTo accept that target, omit or unset {setting}.\n"
                + _advice_for_name(run, step, setting, name)
            )


def _advice_for_name(run: Run, step: str, setting: str, name: str) -> str:
    if step == "validate":
        return f"To collect and check the logs of {name}, run:\n  {commands.collect(name, run.changed_settings)}"
    if step in ("cluster", "drill") and not run.later_steps:
        return "This step works only on the lab's own cluster."

    for_lab = {"lab_platform": "kubernetes", "lab_kube_context": name}
    selection = {"kube_context": name} if step in RELEASE_STEPS else for_lab
    if setting not in run.request.given:
        return f"To act on {name}, give the import these vars: {json.dumps(selection)}"

    command = commands.corrected(selection, run.all_settings)
    if step in RELEASE_STEPS:
        return f"To act on {name}, run:\n  {command}"

    purpose = f"To let the lab deploy, inject faults and delete data on {name}"
    if run.settings.registry:
        return f"{purpose}, run:\n  {command}"
    command += ' -e lab_registry="$REGISTRY"'
    return f"{purpose}, set REGISTRY to a registry that it can pull from, and run:\n  {command}"


def _lacks_nodes(run: Run, step: str, target: Target) -> bool:
    if run.request.is_check and run.memory.nodes.digest:  # a real run would have created them
        return False
    if target.platform == "kind":
        return not labs.has_cluster(run.containers, target.cluster)

    is_local_by_default = target.platform == "local" and run.settings.platform == "auto"
    return is_local_by_default and not run.machine.has_local_nodes and step != "restore"  # which creates them


def _advice_without_lab(run: Run, target: Target) -> str:
    lines = [f"Found no cluster of the lab. `{commands.playbook('site.yml')}` creates one."]
    if run.machine.has_local_nodes:
        lines.append("To act on its local nodes, add -e lab_platform=local.")

    # Only from the kubeconfig, because the user has not named that cluster.
    found = run.machine.ask("kubectl", "config", "view", "--minify", "--output=jsonpath={.contexts[0]}")
    current = json.loads(found.stdout or "{}")
    if not current or current["name"] in (target.context, f"kind-{run.settings.cluster_name}"):
        lines.append(
            "For a release on another cluster, add -e kube_context=…, -e lab_namespace=… and -e lab_release=…."
        )
        return "\n".join(lines)

    has_namespace = "lab_namespace" in {*run.request.given, *run.changed_settings}
    namespace = run.settings.namespace if has_namespace else current["context"].get("namespace") or "default"
    selection = {"kube_context": current["name"], "lab_namespace": namespace, "lab_release": run.settings.release}
    lines.append("For a release in kubectl's current context, run this. `helm list -A` shows its namespace and name.")
    return "\n".join([*lines, f"  {commands.corrected(selection, run.all_settings)}"])


def recorded_kind_context(run: Run) -> str:
    """The context of the kind cluster that this checkout has created, or "". It is known without Docker."""
    file = run.machine.kind_file
    config = yaml.safe_load(file.read_bytes()) if file.exists() else None
    return f"kind-{config.get('name', 'raft-lab')}" if config else ""


def place(run: Run, target: Target) -> list[str]:
    """Identifies the nodes. There is only one set of local ones."""
    return ["local"] if target.platform == "local" else [target.context, run.settings.namespace, run.settings.release]


def known_nodes(run: Run, target: Target) -> Nodes:
    """The run's record of the target's nodes. It replaces one about other nodes."""
    if run.memory.nodes.place != place(run, target):
        run.memory.nodes = Nodes(place(run, target))
    return run.memory.nodes


def kubectl(run: Run, target: Target) -> list[str]:
    return ["kubectl", f"--context={target.context}", f"--namespace={run.settings.namespace}"]


def helm(run: Run, target: Target) -> list[str]:
    return ["helm", f"--kube-context={target.context}", f"--namespace={run.settings.namespace}"]


def release_options(run: Run, target: Target) -> list[str]:
    """For the programs in raftlab."""
    return [f"--context={target.context}", f"--namespace={run.settings.namespace}", f"--release={run.settings.release}"]
