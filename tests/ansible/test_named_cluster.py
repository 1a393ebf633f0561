"""If a run names a cluster, each playbook acts on it, or changes nothing and prints the command that would."""

import json
import os
import re
import shlex
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

import pytest

from roles.decide.decisions import commands
from tests import ROOT
from tests.ansible.deciding import FITTING
from tests.support.sampling import nightly, sweep

WITHOUT_CLUSTER = {"simulate", "publish", "tools"}
PLAYBOOKS = {"site": "site.yml"} | {file.stem: f"playbooks/{file.name}" for file in ROOT.glob("playbooks/*.yml")}
# Any other playbook must refuse, until it is added here.
TAKE_KUBE_CONTEXT = {"backup", "check", "collect_logs", "restore", "scale", "upgrade"}
ONLY_FOR_THE_LAB = {"cluster", "drill"}
WAYS = {
    "kube_context": "{} -e kube_context=mine",
    "lab_kube_context": "{} -e lab_kube_context=mine",
    "environment": "LAB_KUBE_CONTEXT=mine {}",
}

# A machine with a lab on kind. The first cases only look for the lab, and any other call is recorded and fails.
TOOL = """#!/bin/sh
cd "${0%/*}"
case "${0##*/} $*" in
  "docker version"*) echo amd64 ;;
  "docker ps --all --format"*) cat containers ;;
  "docker ps --all --filter"*) grep -q control-plane containers && echo raft-lab-control-plane running; exit 0 ;;
  "docker cp"*kubeadm.conf*) echo managed-by=raft-zmq-lab ;;
  "docker image "*) ;;
  "docker container inspect"* | "docker manifest"*) echo true ;;
  "kubectl config view"*) ;;
  "kubectl --context=mine "*"get namespace"*) echo "$*" >>calls ;;
  *) echo "${0##*/} $*" >>calls; exit 1 ;;
esac
"""


class Run(NamedTuple):
    exit_code: int
    output: str
    calls: str

    @property
    def contexts(self):
        return set(re.findall(r"context[= ](\S+)", self.calls))

    @property
    def printed_command(self):
        (command,) = re.findall(r"(?m)^ {4}(\S*ansible-playbook .*)$", self.output)
        return command


@pytest.fixture
def machine(tmp_path):
    """The folder of a lab that has a kind cluster, local nodes, and the logs of an earlier run."""
    for name in ("docker", *FITTING):
        (tmp_path / name).write_text(TOOL)
        (tmp_path / name).chmod(0o755)
    (tmp_path / "containers").write_text(f"raft-lab-registry||5001|{ROOT}\nraft-lab-control-plane|raft-lab||\n")

    lab = tmp_path / "lab"
    for name in ("local", "earlier"):
        (lab / name).mkdir(parents=True)
    (lab / "kind.yaml").write_text("name: raft-lab")
    (lab / "local" / "cluster.yaml").touch()
    (lab / "earlier" / "evidence.json").write_text('{"context": "kind-raft-lab"}')
    (lab / "latest").symlink_to("earlier")

    settings = {"lab_tools_dir": str(tmp_path), "lab_build_dir": str(lab), "lab_artifacts_dir": str(lab)}
    settings |= {"lab_nodes": 1, "experiment": "leader-killed", "drill": "new-leader", "backup": "a.backup"}
    (tmp_path / "settings.json").write_text(json.dumps(settings))
    return tmp_path


def command_for(playbook):
    return f"ansible-playbook {shlex.quote(str(ROOT / PLAYBOOKS[playbook]))} -e @settings.json"


def enter(command, machine):
    (machine / "calls").write_text("")
    environment = {name: value for name, value in os.environ.items() if not name.startswith(("LAB_", "MAKE"))}
    environment |= {"ANSIBLE_CONFIG": str(ROOT / "ansible.cfg"), "COLUMNS": "80", "REGISTRY": "registry.invalid"}
    environment["PATH"] = f"{Path(sys.executable).parent}:{environment['PATH']}"

    done = subprocess.run(["sh", "-c", command], cwd=machine, env=environment, input="", capture_output=True, text=True)
    return Run(done.returncode, done.stdout + done.stderr, (machine / "calls").read_text())


def check_refusal(command, machine):
    files = set((machine / "lab").rglob("*"))

    run = enter(command, machine)

    assert (run.exit_code, run.calls) == (2, ""), run.output
    assert "kube_context" in run.output
    assert set((machine / "lab").rglob("*")) == files
    return run


@pytest.mark.parametrize(
    ("playbook", "way"),
    [
        *(nightly(playbook, "kube_context") for playbook in sorted(set(PLAYBOOKS) - WITHOUT_CLUSTER - {"backup"})),
        *(nightly(playbook, "lab_kube_context") for playbook in ("backup", "drill", "validate")),
        ("backup", "kube_context"),
        ("destroy", "environment"),
    ],
)
def test_playbook_acts_on_the_named_cluster_or_on_none(machine, playbook, way):
    """Each playbook has its own target. One guard reads all ways to name a cluster, so those need few playbooks."""
    command = WAYS[way].format(command_for(playbook))

    if playbook in TAKE_KUBE_CONTEXT and way == "kube_context":
        run = enter(command, machine)
        assert run.output.startswith("  Target: release raft in namespace raft of context mine\n"), run.output
        assert run.contexts == ({"mine"} if playbook != "restore" else set())  # which first misses its file
    elif playbook in ONLY_FOR_THE_LAB:
        assert "only on the lab's own cluster" in check_refusal(command, machine).output
    else:
        assert "kube_context=mine" in check_refusal(command, machine).printed_command


@pytest.mark.parametrize(
    "options",
    [
        pytest.param("""-e '{"kube_context": "mine"}' -e lab_platform=local""", marks=pytest.mark.smoke),
        "-e kube_context=",
        nightly("-e kube_context=kind-raft-lab-2"),
        nightly("-e kube_context=mine -e lab_platform=kubernetes"),
        nightly(
            "-e kube_context=mine -e lab_platform=kubernetes -e lab_kube_context=other -e lab_registry=registry.invalid"
        ),
    ],
)
def test_doubtful_removal_is_refused(machine, options):
    check_refusal(f"{command_for('destroy')} {options}", machine)


@pytest.mark.parametrize("tags", sweep(["deploy", "build,deploy", "simulate,deploy", "cluster,collect_logs"], "deploy"))
def test_part_of_the_lab_is_refused(machine, tags):
    run = check_refusal(f"{command_for('site')} --tags {tags} -e kube_context=mine", machine)

    assert f"--tags {tags}" in run.printed_command


@pytest.mark.nightly
def test_import_names_a_cluster_too(machine):
    plays = [{"import_playbook": str(ROOT / PLAYBOOKS["destroy"]), "vars": {"kube_context": "mine"}}]
    (machine / "mine.yml").write_text(json.dumps(plays))

    assert "give the import" in check_refusal("ansible-playbook mine.yml -e @settings.json", machine).output


@pytest.mark.nightly
@pytest.mark.parametrize("playbook", ["destroy", "scenario", "scale"])
def test_printed_command_acts_on_the_named_cluster_alone(machine, playbook):
    command = check_refusal(f"{command_for(playbook)} -e lab_kube_context=mine", machine).printed_command

    run = enter(command, machine)

    assert run.contexts == {"mine"}, run.output
    assert (run.exit_code == 0) == (playbook == "destroy"), "only the removal can finish with these stand-ins"
    assert (machine / "lab" / "kind.yaml").exists()
    assert (machine / "lab" / "local" / "cluster.yaml").exists()


@pytest.mark.nightly
def test_printed_command_overrides_a_standing_name_for_the_whole_run(machine):
    (machine / "standing.yml").write_text("all: {vars: {kube_context: other}}")
    playbooks = shlex.join(str(ROOT / PLAYBOOKS[name]) for name in ("cluster", "scale"))
    lab = "-e lab_platform=kubernetes -e lab_kube_context=mine -e lab_registry=registry.invalid"
    refused = check_refusal(f"ansible-playbook {playbooks} -i standing.yml -e @settings.json {lab}", machine)

    assert enter(refused.printed_command, machine).contexts == {"mine"}


@pytest.mark.parametrize(
    ("playbook", "options", "context"),
    [
        nightly("scenario", "-e kube_context=kind-raft-lab", "kind-raft-lab"),
        nightly("scale", "-e lab_kube_context=kind-raft-lab", "kind-raft-lab"),
        nightly("site", "--tags collect_logs,validate -e kube_context=mine", "mine"),
        ("scenario", "-i standing.yml", "kind-raft-lab"),
        nightly("scale", "-i standing.yml", "mine"),
        nightly("collect_logs", "-i standing.yml", "mine"),
    ],
)
def test_correct_request_is_accepted(machine, playbook, options, context):
    (machine / "standing.yml").write_text("all: {vars: {kube_context: mine, lab_kube_context: other}}")

    run = enter(f"{command_for(playbook)} {options}", machine)

    assert run.contexts == {context}, run.output
    assert f" of context {context}\n" in run.output


@pytest.mark.nightly
def test_logs_that_name_no_cluster_are_validated(machine):
    next(machine.glob("*/earlier/evidence.json")).unlink()

    run = enter(f"{command_for('validate')} -e lab_kube_context=mine", machine)

    assert "Target: the logs in" in run.output
    assert "not from that cluster" not in run.output


@pytest.mark.parametrize(("named", "context"), [({}, "kind-raft-lab"), nightly({"kube_context": "third"}, "third")])
def test_run_that_has_used_the_lab_reads_it_despite_a_standing_name(machine, named, context):
    (machine / "standing.yml").write_text("all: {vars: {kube_context: mine}}")
    first, second = (str(ROOT / PLAYBOOKS[name]) for name in ("build", "collect_logs"))
    skipped = {"import_playbook": str(ROOT / PLAYBOOKS["simulate"]), "when": "false"}
    plays = [{"import_playbook": first}, skipped, {"import_playbook": second, "vars": named}]
    (machine / "mine.yml").write_text(json.dumps(plays))

    run = enter("ansible-playbook mine.yml -i standing.yml -e @settings.json", machine)

    assert run.contexts == {context}, run.output


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("playbook", "said"),
    [
        ("collect_logs", "Target: local nodes"),
        ("backup", "Target: local nodes"),
        ("restore", "add -e lab_platform=local"),  # it would replace them
    ],
)
def test_local_lab_is_found_beside_docker(machine, playbook, said):
    (machine / "containers").write_text("")

    assert said in enter(command_for(playbook), machine).output


@pytest.mark.smoke
@pytest.mark.parametrize("name", ["kube_context", "KUBE_CONTEXT"])
def test_make_passes_the_name_on(name):
    def recipe(*options, **environment):
        command = ["make", "--dry-run", "destroy", *options]
        return subprocess.check_output(command, cwd=ROOT, env=os.environ | environment, text=True)

    assert '-e "kube_context=' in recipe(f"{name}=mine")
    assert "kube_context" not in recipe(**{name: "for another program"})


@pytest.mark.smoke
def test_corrected_command_keeps_what_protects_the_data(monkeypatch):
    entered = "ansible-playbook site.yml --check -e 'kube_context=a b=c' -e d=e -e kube_context=mine"
    monkeypatch.setattr(sys, "argv", shlex.split(entered))
    monkeypatch.setenv("LAB_CONVERGE", "true")
    for name in ("MAKELEVEL", "LAB_PLATFORM"):
        monkeypatch.delenv(name, raising=False)

    command = commands.corrected({"lab_kube_context": "mine"}, {"lab_converge": "true", "lab_platform": "auto"})

    kept = "--check -e 'kube_context=a b=c' -e d=e -e lab_converge=true"
    assert command == f"ansible-playbook site.yml {kept} -e lab_kube_context=mine"


@pytest.mark.smoke
@pytest.mark.parametrize(("platform", "is_kept"), [("kubernetes", True), ("auto", False)])
def test_corrected_command_keeps_the_labs_context_only_on_its_platform(monkeypatch, platform, is_kept):
    monkeypatch.setattr(sys, "argv", shlex.split("ansible-playbook site.yml -e lab_kube_context=lab"))

    command = commands.corrected({"kube_context": "mine"}, {"lab_platform": platform})

    assert ("lab_kube_context=lab" in command) == is_kept
