"""The decisions of one run, without Ansible, on a machine whose tools are stand-ins."""

import json

import yaml

from roles.decide.decisions.decide import decide
from roles.decide.decisions.request import ROOT, Request, recalled

FOLDER = ROOT / "inventory" / "group_vars" / "lab"
DEFAULTS = yaml.safe_load((FOLDER / "lab.yml").read_text()) | yaml.safe_load((FOLDER / "tools.yml").read_text())
DEFAULTS |= {"lab_raft": "", "lab_server": "", "lab_run_id": "now"}

# What each tool prints for a version that the lab accepts
FITTING = {"kind": "kind v0.30.0 go1.24 linux/amd64", "helm": "v3.19.5+g1", "kubectl": "Client Version: v1.34.4"}
NODES = {
    "metadata": {"name": "raft", "annotations": {"raft-zmq/replicas": "3"}},
    "spec": {"replicas": 3, "template": {"spec": {"containers": [{"name": "raft", "image": "localhost:5001/a:1"}]}}},
}
RELEASE = {"version": 1, "info": {"status": "deployed"}, "config": {}, "manifest": ""}
CONFIG_MAP = {"kind": "ConfigMap", "data": {"raft.yaml": "{members: a=a:1:2, auth: none}"}}
OWN_NAMESPACE = {"metadata": {"labels": {"managed-by": "raft-zmq-lab"}}}

# A machine with a running lab on kind. The test's own cases come first.
# Decisions may only read, so any other call is recorded, and fails the test.
TOOL = f"""#!/bin/sh
case "${{0##*/}} $*" in
  CASES
  "docker version"*) echo amd64 ;;
  "docker ps"*"--filter=label"*) echo raft-lab-control-plane running ;;
  "docker ps"*) echo "raft-lab-registry||5001|{ROOT}"; echo "raft-lab-control-plane|raft-lab||" ;;
  "docker container inspect"*) echo true ;;
  "docker cp raft-lab-control-plane:/kind/kubeadm.conf -") echo 'node-labels: "managed-by=raft-zmq-lab"' ;;
  "docker image inspect"*) ;;
  "docker manifest inspect"*) echo same ;;
  "kind version") echo "{FITTING["kind"]}" ;;
  "helm version"*) echo "{FITTING["helm"]}" ;;
  "helm"*" template "*) cat >/dev/null; echo '{json.dumps(CONFIG_MAP)}' ;;
  "helm"*" status "*) echo '{json.dumps(RELEASE)}' ;;
  "helm"*--dry-run=server*) echo "{{\\"config\\": $(cat), \\"manifest\\": \\"\\"}}" ;;
  "kubectl version"*) echo "{FITTING["kubectl"]}" ;;
  "kubectl config view"*) ;;
  "kubectl"*" get namespace "*) echo '{json.dumps(OWN_NAMESPACE)}' ;;
  "kubectl"*" get statefulset "*) echo '{json.dumps({"items": [NODES]})}' ;;
  "kubectl"*" get secrets "*) echo raft/raft ;;
  "kubectl"*" diff "* | "kubectl"*--dry-run=server*) cat >/dev/null ;;
  *) echo "${{0##*/}} $*" >>"${{0%/*}}/unexpected"; exit 1 ;;
esac
"""
NO_DOCKER = '"docker"*) exit 1 ;;'
NO_CLUSTER = '"docker ps"*) ;;'


def responding(pattern, document):
    """A case in which the commands that contain `pattern` print this JSON."""
    return f"""*"{pattern}"*) echo '{json.dumps(document)}' ;;"""


class Deciding:
    """Each call is the next step of the same run. Keyword arguments are `-e`, and `standing` is the inventory."""

    def __init__(self, folder):
        self.folder = folder
        self.memory = {}
        self.has()

    def has(self, *cases):
        for name in ("docker", *FITTING):
            (self.folder / name).write_text(TOOL.replace("CASES", "\n".join(cases)))
            (self.folder / name).chmod(0o755)

    def has_local_nodes(self):
        (self.folder / "local").mkdir()
        (self.folder / "local" / "cluster.yaml").touch()

    def attempt(self, step, *, standing=None, tags=("all",), skipped_tags=(), is_check=False, **given):
        given |= dict.fromkeys(("lab_tools_dir", "lab_build_dir", "lab_artifacts_dir"), str(self.folder))
        request = Request(
            step,
            variables=DEFAULTS | (standing or {}) | given,
            given=frozenset(given),
            named_contexts={name: given[name] for name in ("kube_context", "lab_kube_context") if name in given},
            tags=tags,
            skipped_tags=skipped_tags,
            is_check=is_check,
        )
        lab = decide(request, recalled(self.memory))
        self.memory = lab["memory"]

        assert not (self.folder / "unexpected").exists(), (self.folder / "unexpected").read_text()
        return lab

    def __call__(self, step, **options):
        lab = self.attempt(step, **options)
        assert lab["refusal"] == ""
        return lab

    def refusal(self, step, **options):
        lab = self.attempt(step, **options)
        assert lab["refusal"]
        return lab["refusal"]
