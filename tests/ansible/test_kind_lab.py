"""The lab on kind after site.yml: gathering at any later time, and other people's work left alone."""

import json
import re
import shutil
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
import yaml

from tests.ansible.conftest import ROOT, Play, write_playbook
from tests.conftest import LAB_CONTEXT
from tests.infra.conftest import newest_image

Run = Callable[..., Play]

pytestmark = [pytest.mark.kind, pytest.mark.timeout(300)]


def run(*command: str) -> str:
    return subprocess.run(command, check=True, capture_output=True, text=True, timeout=120).stdout


def kubectl(*arguments: str) -> str:
    return run("kubectl", f"--context={LAB_CONTEXT}", *arguments)


@pytest.fixture
def stand_in(tmp_path: Path) -> Iterator[Callable[..., str]]:
    """Makes what `kind get clusters` takes for a cluster: a container with kind's labels that never runs."""
    image = newest_image("server").name
    made = []

    def make(name: str, **files: str) -> str:
        container = f"{name}-control-plane"
        labels = [f"--label=io.x-k8s.kind.cluster={name}", "--label=io.x-k8s.kind.role=control-plane"]
        run("docker", "create", *labels, f"--name={container}", image)
        made.append(container)
        for folder, content in files.items():
            source = tmp_path / container / folder
            source.mkdir(parents=True)
            (source / {"kind": "kubeadm.conf", "kubernetes": "admin.conf"}[folder]).write_text(content)
            run("docker", "cp", str(source), f"{container}:{'/etc/' if folder == 'kubernetes' else '/'}")
        return container

    yield make
    for container in made:
        subprocess.run(["docker", "rm", "--volumes", "--force", container], capture_output=True, timeout=180)


@pytest.fixture
def play_tasks(play: Run, tmp_path: Path) -> Callable[..., Play]:
    """Plays some tasks of a role, with variables of the lab."""

    def play_tasks(role: str, tasks: str, **extra: str) -> Play:
        task = {"name": tasks, "ansible.builtin.include_role": {"name": role, "tasks_from": tasks}}
        return play(write_playbook(tmp_path, [task]), **extra)

    return play_tasks


@pytest.fixture
def remove_cluster(play_tasks: Callable[..., Play]) -> Callable[[str], Play]:
    """Asks the role to remove the cluster of that name."""
    return lambda name: play_tasks("kind_cluster", "remove", kind_cluster_name=name)


def test_cluster_of_another_owner_is_left_unchanged(
    stand_in: Callable[..., str], remove_cluster: Callable[[str], Play]
) -> None:
    container = stand_in("raft-test-foreign", kind="node-labels: tier=web", kubernetes="in use")
    done = remove_cluster("raft-test-foreign")
    assert done.returncode == 2
    assert "it already exists but does not belong to the lab, so it was left unchanged." in done.error()
    assert container in run("docker", "ps", "--all", "--format={{.Names}}").split()


@pytest.mark.parametrize(
    "files",
    [{"kind": "node-labels: managed-by=raft-zmq-lab", "kubernetes": "in use"}, {}],
    ids=["one of the lab", "one that never came up"],
)
def test_incomplete_older_lab_is_removed(
    stand_in: Callable[..., str], remove_cluster: Callable[[str], Play], files: dict[str, str]
) -> None:
    container = stand_in("raft-test-older", **files)
    assert remove_cluster("raft-test-older").returncode == 0
    assert container not in run("docker", "ps", "--all", "--format={{.Names}}").split()


@pytest.fixture
def registry() -> Iterator[Callable[[], str]]:
    """Makes what has the mark of this checkout's registry: a container that never runs."""
    name = "raft-test-older-registry"
    image = newest_image("server").name

    def make() -> str:
        run(
            "docker",
            "create",
            f"--label=raft-zmq.checkout={ROOT}",
            "--label=raft-zmq.port=5999",
            f"--name={name}",
            image,
        )
        return name

    yield make
    subprocess.run(["docker", "rm", "--volumes", "--force", name], capture_output=True, timeout=180)


def test_registry_of_another_checkout_is_left_unchanged(
    registry: Callable[[], str], play_tasks: Callable[..., Play]
) -> None:
    """Two labs that start at the same time select the same name."""
    name = registry()
    done = play_tasks("registry", "main", registry_name=name, registry_checkout="/other", registry_port="5999")
    assert done.returncode == 2
    assert f"belongs to {ROOT}, not to this checkout. It started a lab at the same time." in done.error()
    assert run("docker", "inspect", "--format={{.State.Status}}", name).strip() == "created"


def test_without_kind_cluster_and_registry_stay(
    stand_in: Callable[..., str], registry: Callable[[], str], play: Run, tmp_path: Path
) -> None:
    cluster = stand_in("raft-test-older", kind="node-labels: managed-by=raft-zmq-lab", kubernetes="in use")
    (tmp_path / "bin").mkdir()
    (tmp_path / "bin" / "docker").symlink_to(str(shutil.which("docker")))
    environment = {"PATH": f"{tmp_path}/bin:/usr/bin:/bin"}
    names = {"lab_cluster_name": "raft-test-older", "lab_registry_port": "5999"}
    registry_name = registry()
    folders = {"lab_build_dir": f"{tmp_path}/build", "lab_tools_dir": f"{tmp_path}/none"}
    (tmp_path / "build" / "wheelhouse").mkdir(parents=True)

    def destroy() -> Play:
        return play("playbooks/destroy.yml", environment=environment, lab_platform="kind", **names, **folders)

    done = destroy()
    assert done.returncode == 2
    assert "kind cluster raft-test-older: removing it requires kind, which is not installed" in done.error()
    containers = run("docker", "ps", "--all", "--format={{.Names}}").split()
    assert cluster in containers
    assert registry_name in containers, "it says whose cluster that is"
    assert (tmp_path / "build" / "wheelhouse").exists()

    run("docker", "rm", "--volumes", cluster)
    assert destroy().returncode == 0, "without a cluster kind is not needed"
    assert registry_name not in run("docker", "ps", "--all", "--format={{.Names}}").split()


def test_kind_network_with_containers_is_kept(play_tasks: Callable[..., Play]) -> None:
    image = newest_image("server").name
    name = "raft-test-network"

    def remove_network() -> bool:
        done = play_tasks("kind_cluster", "remove_network", kind_cluster_name="none", kind_cluster_network=name)
        assert done.returncode == 0, done.output
        return name not in run("docker", "network", "ls", "--format={{.Name}}").split()

    run("docker", "network", "create", name)
    try:
        run("docker", "create", f"--network={name}", f"--name={name}", image)
        assert not remove_network()
        run("docker", "rm", "--volumes", name)
        assert remove_network()
    finally:
        subprocess.run(["docker", "rm", "--volumes", name], capture_output=True, timeout=180)
        subprocess.run(["docker", "network", "rm", name], capture_output=True, timeout=180)


def test_a_namespace_with_another_owner_is_left_alone(play: Run) -> None:
    kubectl("create", "namespace", "raft-test-foreign")
    try:
        done = play("playbooks/deploy.yml", lab_platform="kind", lab_namespace="raft-test-foreign", images_tag="any")
        assert done.returncode == 2
        assert "it already exists but does not belong to the lab." in done.error()
        assert kubectl("get", "namespace", "raft-test-foreign", "--output=name").strip()
        image = kubectl("get", "pod", "raft-0", "--namespace=raft", "--output=jsonpath={.spec.containers[0].image}")
        kubectl("run", "client", "--namespace=raft-test-foreign", f"--image={image}", "--command", "sleep", "600")
        done = play("playbooks/scenario.yml", lab_platform="kind", lab_namespace="raft-test-foreign")
        assert done.returncode == 2
        assert "it already exists but does not belong to the lab." in done.error()
        assert kubectl("get", "pod", "client", "--namespace=raft-test-foreign", "--output=name").strip()
    finally:
        kubectl("delete", "namespace", "raft-test-foreign")


def test_scenario_without_a_release_is_rejected(play: Run) -> None:
    done = play("playbooks/scenario.yml", lab_platform="kind", lab_namespace="raft-test-nothing")
    assert done.returncode == 2
    assert "expected the release raft in namespace raft-test-nothing" in done.error()
    assert "ansible-playbook playbooks/deploy.yml" in done.error()


def test_log_collection_without_a_release_is_rejected(play: Run, tmp_path: Path) -> None:
    artifacts = {"lab_artifacts_dir": f"{tmp_path}/artifacts"}
    done = play("playbooks/collect_logs.yml", lab_platform="kind", lab_namespace="raft-test-nothing", **artifacts)
    assert done.returncode == 2
    assert "expected pods of the release raft in namespace raft-test-nothing" in done.error()
    assert list(tmp_path.iterdir()) == []


def test_scenario_repeats_with_the_helm_diff_plugin(play: Run, tmp_path: Path) -> None:
    plugin = tmp_path / "diff" / "plugin.yaml"
    plugin.parent.mkdir()
    plugin.write_text(yaml.safe_dump({"name": "diff", "version": "3.9.12", "command": "true"}))
    of_client = ("get", "pod", "client", "--namespace=raft", "--ignore-not-found", "--output=jsonpath={.metadata.uid}")
    before = kubectl(*of_client)
    environment = {"HELM_PLUGINS": str(tmp_path)}
    done = play("playbooks/scenario.yml", environment=environment, lab_platform="kind", scenario_timeout_s="90")
    assert done.returncode == 0, done.output
    assert kubectl(*of_client) not in ("", before)


def test_logs_include_pods_that_an_experiment_removed(play: Run, tmp_path: Path) -> None:
    done = play("playbooks/experiment.yml", lab_platform="kind", experiment="grow-to-five")
    assert done.returncode == 0, done.output
    latest = ROOT / "artifacts" / "latest"
    assert latest.resolve().name.endswith("-grow-to-five")
    nodes = {f"raft-{number}.log" for number in range(5)}
    assert {path.name for path in latest.iterdir()} >= nodes | {"history.jsonl", "verdict.json", "report.html"}
    done = play("playbooks/collect_logs.yml", lab_platform="kind", lab_artifacts_dir=str(tmp_path))
    assert done.returncode == 0, done.output
    assert {path.name for path in (tmp_path / "latest").iterdir()} >= nodes


@pytest.fixture
def given_namespace() -> Iterator[str]:
    """A namespace of somebody's with a Secret in it, which the lab may use."""
    name = "raft-test-given"
    metadata = {"name": name, "labels": {"used-by": "raft-zmq-lab", "team": "blue"}}
    space = json.dumps({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata})
    apply = ["kubectl", f"--context={LAB_CONTEXT}", "apply", "--filename=-"]
    subprocess.run(apply, input=space, text=True, check=True, timeout=60)
    try:
        kubectl("create", "secret", "generic", "theirs", f"--namespace={name}")
        yield name
    finally:
        kubectl("delete", "namespace", name)


def test_lab_keeps_a_namespace_it_did_not_create(play: Run, tmp_path: Path, given_namespace: str) -> None:
    def objects() -> set[str]:
        kinds = "secret,pvc,pod,job,role,rolebinding,serviceaccount,service,configmap,statefulset"
        return set(kubectl("get", kinds, f"--namespace={given_namespace}", "--output=name").split())

    def labels() -> str:
        return kubectl("get", "namespace", given_namespace, "--output=jsonpath={.metadata.labels}")

    before, labels_before = objects(), labels()
    assert "secret/theirs" in before
    values = '{"image":{"pullSecrets":["theirs"]}}'
    lab = {"lab_namespace": given_namespace, "lab_nodes": "1", "lab_build_dir": str(tmp_path)}
    done = play("playbooks/deploy.yml", lab_platform="kind", lab_chart_values=values, **lab)
    assert done.returncode == 0, done.output
    assert objects() >= before | {"secret/raft-secret", "persistentvolumeclaim/data-raft-0", "pod/raft-0"}

    elsewhere = {"lab_platform": "kubernetes", "lab_kube_context": LAB_CONTEXT, "lab_registry": "registry.invalid"}
    assert play("playbooks/destroy.yml", **elsewhere, **lab).returncode == 0
    assert objects() == before
    assert labels() == labels_before


def test_logs_from_before_a_restart_are_gathered_too(play: Run, tmp_path: Path) -> None:
    restarts = "--output=jsonpath={.status.containerStatuses[0].restartCount}"
    before = int(kubectl("get", "pod", "raft-1", "--namespace=raft", restarts))
    kubectl("exec", "raft-1", "--namespace=raft", "--", "python", "-c", "import os; os.kill(1, 15)")
    kubectl(
        *("wait", "pod/raft-1", "--namespace=raft", "--timeout=180s"),
        f"--for=jsonpath={{.status.containerStatuses[0].restartCount}}={before + 1}",
    )
    kubectl("wait", "pod/raft-1", "--namespace=raft", "--timeout=180s", "--for=condition=Ready")

    done = play("playbooks/collect_logs.yml", lab_platform="kind", lab_artifacts_dir=str(tmp_path), lab_run_id="later")
    assert done.returncode == 0, done.output
    gathered = tmp_path / "latest"
    names = {path.name for path in gathered.iterdir()}
    assert names >= {"raft-0.log", "raft-1.log", "raft-2.log", "client.log", "history.jsonl", "cluster"}
    lines = (gathered / "raft-1.log").read_text().splitlines()
    events = [json.loads(line[line.index("{") :])["event"] for line in lines if line]
    assert events.count("node_started") >= 2
    assert events.index("node_stopped") < len(events) - 1 - events[::-1].index("node_started")
    cluster = {path.name for path in (gathered / "cluster").iterdir()}
    assert cluster >= {"describe.txt", "events.txt", "nodes.txt", "values.yaml", "versions.yaml", "versions-helm.txt"}
    values = yaml.safe_load((gathered / "cluster" / "values.yaml").read_text().partition("\n")[2])
    assert values["replicas"] == 3


def test_release_of_another_checkout_is_left_alone(play: Run) -> None:
    """Two people share a cluster, and both use the default names."""
    owner = "ann@laptop:/home/ann/raft"
    kubectl("create", "namespace", "raft-test-ann")
    try:
        kubectl("label", "namespace", "raft-test-ann", "managed-by=raft-zmq-lab")
        kubectl("annotate", "namespace", "raft-test-ann", f"raft-zmq/checkout={owner}")
        for playbook in ("deploy", "scenario"):
            done = play(
                f"playbooks/{playbook}.yml", lab_platform="kind", lab_namespace="raft-test-ann", images_tag="any"
            )
            assert done.returncode == 2
            assert f"Namespace raft-test-ann holds the lab of {owner}. Choose another namespace with" in done.error()
        assert kubectl("get", "namespace", "raft-test-ann", "--output=name").strip()
    finally:
        kubectl("delete", "namespace", "raft-test-ann")


@pytest.mark.timeout(900)
def test_converging_runs_apply_only_changes_and_keep_the_data(play: Run, tmp_path: Path) -> None:
    namespace = "raft-test-converge"
    lab = {"lab_platform": "kind", "lab_namespace": namespace, "lab_artifacts_dir": str(tmp_path)}

    def changes(*options: str, **settings: str) -> int:
        done = play("site.yml", *options, lab_converge="true", **lab, **settings)
        assert done.returncode == 0, done.output
        return int(re.findall(r"changed=(\d+)", done.output)[-1])

    def raftctl(*arguments: str) -> str:
        return kubectl("exec", "raft-0", f"--namespace={namespace}", "--", "raftctl", *arguments)

    try:
        assert changes() > 0
        raftctl("put", "key", "kept")
        assert changes() == 0
        kubectl("delete", "service", "service-raft", f"--namespace={namespace}")
        assert changes("--tags=deploy") == 1
        assert kubectl("get", "service", "service-raft", f"--namespace={namespace}")
        values = '{"raft":{"log_level":"warning"}}'
        assert changes("--tags=deploy", "--check", lab_chart_values=values) == 1
        assert changes("--tags=deploy", lab_chart_values=values) == 1
        assert changes("--tags=deploy", lab_chart_values=values) == 0
        assert raftctl("get", "key") == "kept\n"

        assert "Saved a backup in" in play("playbooks/deploy.yml", **lab).output
        assert "Saved a backup in" not in play("playbooks/deploy.yml", **lab).output
        (backup,) = tmp_path.glob(f"*-{namespace}.raft.backup")
        assert b"kept" in backup.read_bytes()
    finally:
        kubectl("delete", "namespace", namespace, "--ignore-not-found")


def test_subchart_with_an_alias_is_backed_up(play: Run, tmp_path: Path) -> None:
    parent = tmp_path / "shop"
    shutil.copytree(ROOT / "chart", parent / "charts" / "raft")
    dependency = {"name": "raft", "version": "*", "alias": "store"}
    chart = {"apiVersion": "v2", "name": "shop", "version": "1.0.0", "dependencies": [dependency]}
    (parent / "Chart.yaml").write_text(json.dumps(chart))

    (tmp_path / "roles").symlink_to(ROOT / "roles")  # roles find each other relative to the playbook
    (tmp_path / "playbooks").mkdir()
    playbook = write_playbook(tmp_path / "playbooks", [{"ansible.builtin.include_role": {"name": "last_backup"}}])

    namespace = "aliased"
    helm = ["helm", f"--kube-context={LAB_CONTEXT}", f"--namespace={namespace}"]
    values = "--set=store.replicas=1,store.client.enabled=false,store.resources.requests.cpu=10m"
    settings = {
        "last_backup_context": LAB_CONTEXT,
        "last_backup_namespace": namespace,
        "last_backup_dir": str(tmp_path),
    }
    try:
        run(*helm, "install", "shop", str(parent), values, "--create-namespace", "--wait")
        done = play(playbook, **settings)
    finally:
        kubectl("delete", "namespace", namespace, "--ignore-not-found")

    assert list(tmp_path.glob(f"*-{namespace}.shop.backup")), done.output
