"""The commands that resolve an inconclusive verdict."""

import shlex

from raftlab.checker.facts import Run
from raftlab.checker.formats.evidence_file import Manifest
from raftlab.checker.verdict import Remedy

CHECK = "ansible-playbook playbooks/check.yml"
COLLECT = "ansible-playbook playbooks/collect_logs.yml playbooks/validate.yml"


def check_command(context: str, namespace: str, release: str, playbooks: str = CHECK) -> str:
    settings = {"kube_context": context, "lab_namespace": namespace, "lab_release": release}
    # Ansible splits each setting again after the shell has, so a value with spaces needs two levels of quotes.
    options = [shlex.quote(f"{name}={shlex.quote(value)}") for name, value in settings.items()]
    return " -e ".join([playbooks, *options])


def remedies(run: Run) -> tuple[Remedy, ...]:
    repeat = run.request.command or run.repeat  # without a violation, the data is not damaged
    misses_situations = run.fault_scenario and run.fault_scenario.missed  # check.yml would not test them
    if run.manifest and not (misses_situations and repeat):
        return _for_release(run.manifest, repeat)
    if repeat:
        return (Remedy("Repeat the run", repeat),)

    again = Remedy("Add the missing evidence to the directory, and check it again", "raftlab verify DIR")
    if not run.logs:
        return (again,)
    return again, Remedy("Or check a Helm release with new evidence", CHECK)


def _for_release(manifest: Manifest, repeat: str) -> tuple[Remedy, ...]:
    kubectl = ["kubectl", f"--context={manifest.context}", f"--namespace={manifest.namespace}"]
    nodes = [file for file in manifest.files if file.role == "node"]
    running = [file.pod for file in nodes if file.state == "running"]
    down = [file.pod for file in nodes if file.state not in ("running", "deleted")]

    found = []
    if manifest.diagnosis:
        found.append(Remedy("Look at the deployment", manifest.diagnosis.command))
    elif down:
        found.append(Remedy("Find out why nodes are not running", shlex.join([*kubectl, "describe", "pod", *down])))
    if running and not down and manifest.period and not _all_responded(manifest):
        status = shlex.join([*kubectl, "exec", running[0], "--", "raftctl", "status"])
        found.append(Remedy("Find out which nodes need repair, and how", status))

    release = manifest.context, manifest.namespace, manifest.release
    if down and not manifest.period:  # only a running pod can read the lines on its volume
        found.append(Remedy("Once all nodes run, collect the logs again", check_command(*release, COLLECT)))
    found.append(Remedy("Check the release with new evidence", check_command(*release)))
    if repeat and not manifest.period:
        found.append(Remedy("Or repeat the whole run, which deletes the lab's data unless it converges", repeat))
    return tuple(found)


def _all_responded(manifest: Manifest) -> bool:
    assert manifest.period is not None
    responded = {seen.node for seen in manifest.period.observations}
    return bool(responded) and responded >= set(manifest.period.members)
