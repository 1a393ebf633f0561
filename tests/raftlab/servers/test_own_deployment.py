"""A user's own images and manifests, with stand-ins for kubectl, docker and the stages."""

import json
import shlex
from pathlib import Path
from unittest.mock import MagicMock

import pytest
import yaml
from click.testing import CliRunner

from raft_zmq.errors import RaftLabError, SettingsError
from raftlab.cli.experiment import run_named
from raftlab.clusters.kubernetes.diagnosis.finding import Finding
from raftlab.clusters.kubernetes.diagnosis.objects import KubernetesEvent
from raftlab.clusters.kubernetes.diagnosis.watching import DeploymentError
from raftlab.clusters.kubernetes.release import Release
from raftlab.experiments.show import ResultRow
from raftlab.servers.manifests.inspection import matches
from raftlab.servers.manifests.rendering import RenderedManifest
from raftlab.servers.own_deployment import their_client
from raftlab.servers.own_deployment.applying import RECORD, AppliedObjects, RejectedManifestError
from raftlab.servers.own_deployment.folder_checks import read_deployment
from raftlab.servers.pods import kind_cluster
from raftlab.servers.pods.image import run_tool
from raftlab.servers.pods.kind_cluster import parse_reference, provide_image
from raftlab.servers.server_yaml.server_format import Image
from tests.raftlab.clusters.test_tool_errors import NO_KIND
from tests.support.kubectl import Exit, made

LAB = "kind-lab"
HELM_OUTPUT = yaml.safe_load(Path(__file__).with_name("helm_output.yaml").read_text(encoding="utf-8"))
SERVER = "manifests: [raft.yaml]\npods: app=raft\nport: 6000\nclient: ./client\nimages: {server: {directory: .}}\n"


def nodes(replicas=3):
    return made("StatefulSet", "raft", replicas=replicas, template={"metadata": {"labels": {"app": "raft"}}})


def deploy(*manifests):
    manifest = RenderedManifest("raft.yaml", "\n".join(map(json.dumps, manifests)), list(manifests))
    applied = AppliedObjects(Release(LAB, "default"), [manifest])
    applied.start_nodes("app=raft", 0)
    return applied


def reject(kubectl, **errors):
    """Let the commands for the user's namespace fail. The keywords are their verbs."""
    kubectl.replies |= {f"--namespace=default {verb} ": Exit(error) for verb, error in errors.items()}


def changes(kubectl):
    """The changes since the last call, except those of the lab's own record."""
    found = [change for change in kubectl.changes if change != f"apply ConfigMap/{RECORD}"]
    kubectl.changes.clear()
    return found


def helm_record(release, **labels):
    record = made("Secret", f"record-of-{release}", labels | {"owner": "helm", "name": release})
    record["metadata"]["namespace"] = "own"
    return record


@pytest.fixture(autouse=True)
def only_the_lab(kubectl, monkeypatch):
    monkeypatch.setattr(their_client, "CLIENT_S", 0)
    yield
    assert {call.options["context"] for call in kubectl.calls if call.line.startswith("kubectl")} <= {LAB}


@pytest.mark.parametrize(
    ("name", "full"),
    [
        ("server", "docker.io/library/server:latest"),
        ("ana/server:v1", "docker.io/ana/server:v1"),
        ("localhost/server", "localhost/server:latest"),
        ("localhost:5000/a/server:1.0", "localhost:5000/a/server:1.0"),
    ],
)
def test_image_name_is_completed_as_docker_does(name, full):
    assert str(parse_reference(name)) == full


@pytest.mark.parametrize("name", ["Server", "server:", "server@sha256:ab", "../server", "-server", "a b"])
def test_invalid_image_name_is_refused(name):
    with pytest.raises(SettingsError, match="images: expected a lowercase name"):
        parse_reference(name)


def test_namespace_comes_first_and_clients_last(kubectl):
    applied = deploy(made("Pod", "client"), made("Service", "raft"), nodes())
    assert changes(kubectl) == ["apply Namespace/default", "apply Service/raft", "apply StatefulSet/raft"]

    applied.start_clients()
    assert changes(kubectl) == ["apply Pod/client"]


def test_second_run_first_deletes_the_previous_objects_but_no_data(kubectl):
    kept = [made(kind, "data") for kind in ("PersistentVolumeClaim", "Namespace", "CustomResourceDefinition")]
    generated = {**made("Pod", ""), "metadata": {"generateName": "client-"}}
    deploy(*kept, made("Service", "old"), made("Service", "not valid"), nodes(), generated).start_clients()
    kubectl.changes.clear()

    deploy(nodes())

    deleted = ["delete Service/old", "delete StatefulSet/raft", "delete Pod/client-lab"]
    assert changes(kubectl) == [*deleted, "apply Namespace/default", "apply StatefulSet/raft"]


@pytest.mark.parametrize(
    ("errors", "is_proven"),
    [
        ({"apply": 'unknown field "spec.replica"'}, True),
        ({"apply": "EOF", "get": "EOF"}, False),
        ({"apply": "No response within 60 s: kubectl apply"}, False),
        ({"apply": "spec is immutable after creation"}, False),
    ],
)
def test_only_a_working_cluster_can_reject_a_manifest(kubectl, capsys, errors, is_proven):
    reject(kubectl, **errors)
    with pytest.raises(RaftLabError) as raised:
        deploy(nodes())
    assert errors["apply"] in capsys.readouterr().out + str(raised.value)
    assert isinstance(raised.value, RejectedManifestError) == is_proven


def test_rejected_object_is_named(kubectl):
    error = Exit("cannot unmarshal string into Go struct field ServicePort.spec.ports.port of type int32")
    kubectl.replies[" apply "] = lambda call: error if '"kind": "Service"' in call.text else None
    with pytest.raises(RejectedManifestError, match=r"^Service peers: .*cannot unmarshal"):
        deploy(nodes(), made("Service", "peers"))


def test_kind_that_needs_an_operator_is_no_failure(kubectl):
    reject(kubectl, create='no matches for kind "ServiceMonitor"')
    with pytest.raises(RaftLabError, match="has no operators") as raised:
        deploy(made("ServiceMonitor", "raft") | {"apiVersion": "monitoring.coreos.com/v1"})
    assert not isinstance(raised.value, RejectedManifestError)


def test_only_hooks_of_an_installation_run(kubectl):
    def hook(event):
        return made("Job", event) | {"metadata": {"name": event, "annotations": {"helm.sh/hook": event}}}

    applied = deploy(hook("pre-install"), hook("post-install"), hook("pre-delete"))

    assert changes(kubectl)[1:] == ["apply Job/pre-install", "apply Job/post-install"]
    assert applied.clients == []


def test_obsolete_version_is_named(kubectl):
    reject(kubectl, create=NO_KIND)
    with pytest.raises(RejectedManifestError, match=r'^raft.yaml: .*"PodDisruptionBudget" in version "policy/v1beta1"'):
        deploy(nodes())


def test_rejection_names_the_field_but_not_its_value(kubectl):
    reject(kubectl, apply='The Secret "kv" is invalid: data[tls.key]: Invalid value: "correct-horse": too short')
    with pytest.raises(RejectedManifestError, match=r"data\[tls.key\]: Invalid value") as raised:
        deploy(nodes())
    assert "correct-horse" not in str(raised.value)


def test_diagnosis_has_only_allowed_fields(monkeypatch):
    applied = deploy(nodes())
    warning = KubernetesEvent("Unhealthy", "Readiness probe failed: kv --password correct-horse")
    finding = Finding(problem="", target="pod/kv-0", message="correct-horse", warning=warning, timeout_s=0)
    monkeypatch.setattr("raftlab.clusters.kubernetes.diagnosis.RULES", [lambda _: [finding]])

    with pytest.raises(DeploymentError) as raised:
        applied.wait_for_nodes("app=raft", 0, 1)

    for said in (str(raised.value), applied.diagnose()[0].sentence()):
        assert "Readiness probe failed" in said
        assert "correct-horse" not in said


def test_failed_build_does_not_quote_its_arguments():
    with pytest.raises(RaftLabError, match="no compiler") as raised:
        run_tool(["sh", "-c", "TOKEN=correct-horse; echo no compiler; exit 1"])
    assert "correct-horse" not in str(raised.value)


@pytest.fixture
def helm(tmp_path, monkeypatch):
    """Install a chart with a shell script as Helm. Returns the objects, and all of Helm's commands so far."""
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")

    def install(script, *objects):
        (tmp_path / "helm").write_text(f'#!/bin/sh\necho "$@" >>{tmp_path}/calls\n{script}\n')
        (tmp_path / "helm").chmod(0o755)
        applied = AppliedObjects(
            Release(LAB, "own"), [RenderedManifest("chart", "", list(objects), "kv", ("--", "kv", "chart"))]
        )
        try:
            applied.start_nodes("app=raft", 0)
        finally:
            applied.stop_helm()
        return applied, (tmp_path / "calls").read_text().splitlines()

    return install


def test_helm_installs_a_chart_with_its_clients(helm, kubectl):
    applied, (install,) = helm("", nodes(), made("Pod", "client"))
    applied.start_clients()

    assert install.split()[:3] == [f"--kube-context={LAB}", "--namespace=own", "install"]
    assert "--wait" not in install, "a post-install Job must start before the nodes are ready"
    assert changes(kubectl) == ["apply Namespace/own"]
    assert applied.clients == [made("Pod", "client")]


def test_second_run_deletes_what_helm_has_installed_but_no_data(helm, kubectl):
    objects = [made("Namespace", "own"), made("PersistentVolumeClaim", "data"), nodes()]
    _, (install,) = helm("", *objects)
    labels = dict(word.split("=")[1:] for word in install.split() if word.startswith("--labels="))
    installed = [*objects, made("Service", "not-in-the-preview")]
    kubectl.objects += [helm_record("kv", **labels), *installed[1:]]
    kubectl.changes.clear()

    _, calls = helm(f"echo '{yaml.safe_dump_all(installed)}'", *objects)

    deleted = ["delete StatefulSet/raft", "delete Service/not-in-the-preview", "delete Secret/record-of-kv"]
    adopted = ["patch Namespace/own", "patch PersistentVolumeClaim/data"]
    assert changes(kubectl) == [*deleted, "apply Namespace/own", *adopted]
    assert "uninstall" not in " ".join(calls)


def test_release_that_the_user_has_installed_is_never_removed(helm, kubectl, tmp_path):
    kubectl.objects = [helm_record("kv")]

    for _ in range(2):
        with pytest.raises(RaftLabError, match="The lab did not install"):
            helm("echo 'cannot re-use a name that is still in use' >&2; exit 1", nodes())

    assert changes(kubectl) == ["apply Namespace/own"] * 2
    assert "uninstall" not in (tmp_path / "calls").read_text()


@pytest.mark.parametrize(("before", "after"), [("", "kv"), ("removed", "kv"), ("by-hand", "by-hand")])
@pytest.mark.parametrize("kind", ["Namespace", "PersistentVolumeClaim"])
def test_chart_adopts_a_kept_object_unless_another_release_has_it(helm, kubectl, kind, before, after):
    def owner(name):
        return {"meta.helm.sh/release-name": name, "meta.helm.sh/release-namespace": "own"} if name else {}

    kept = {"kind": kind, "metadata": {"name": "own", "annotations": owner(before)}}
    kubectl.objects = [kept, helm_record("by-hand")]
    kubectl.replies["--namespace=own apply"] = ""  # the real one keeps the annotations

    helm("", made(kind, "own"), made("PersistentVolumeClaim", "new"))

    assert kept["metadata"]["annotations"] == owner(after)
    assert kept["metadata"].get("labels") == ({"app.kubernetes.io/managed-by": "Helm"} if after == "kv" else None)


@pytest.mark.parametrize(
    ("error", "said", "is_proven"),
    [
        ("failed post-install: 1 error occurred: job init failed: BackoffLimitExceeded", "job init failed", False),
        ('resource mapping not found: no matches for kind "Pod" in version "v2"', '"Pod" in version "v2"', True),
        ("exists and cannot be imported into the current release", "An earlier run", False),
        ("something new about correct-horse", "The terminal shows", False),
    ],
)
def test_error_of_helm_is_a_failure_only_if_kubernetes_rejects_an_object(helm, error, said, is_proven):
    with pytest.raises(RaftLabError, match=said) as raised:
        helm(f"echo 'Error: INSTALLATION FAILED: {error}' >&2; exit 1", nodes())
    assert isinstance(raised.value, RejectedManifestError) == is_proven
    assert "correct-horse" not in str(raised.value)


def as_recorded(case, version, then=""):
    recorded = HELM_OUTPUT[case][version]
    return f"printf %s {shlex.quote(recorded['stderr'])} >&2\n{then}\nexit {recorded['code']}"


@pytest.mark.parametrize("version", [3, 4])
@pytest.mark.parametrize(
    ("case", "named"),
    [
        ("unknown field", "readinesProbe"),
        ("unknown field in a hook", "dta"),
        ("unknown field in a custom resource", "sise"),
        ("wrong type", "spec.replicas"),
        ("wrong quantity", "quantities must match"),
        ("invalid value", "spec.replicas"),
    ],
)
def test_chart_fails_for_what_kubectl_rejects(helm, case, named, version):
    with pytest.raises(RejectedManifestError, match=named):
        helm(as_recorded(case, version), nodes())


def test_unknown_field_fails_while_helm_waits_for_a_hook(helm):
    with pytest.raises(RejectedManifestError, match="readinesProbe"):
        helm(as_recorded("unknown field", 3, then="exec sleep 1000"), nodes())


def test_name_of_an_unknown_field_is_no_sign_of_overload(helm):
    with pytest.raises(RejectedManifestError, match="readTimeout"):
        helm(as_recorded("unknown field", 3).replace("readinesProbe", "readTimeout"), nodes())


def test_other_warning_is_shown_once(helm, capsys, monkeypatch):
    monkeypatch.setattr("raftlab.servers.own_deployment.charts.POLL_S", 0.05)
    helm(as_recorded("duplicate variable", 3, then="sleep 0.1"), nodes())
    assert capsys.readouterr().out.count("hides previous definition") == 1


def test_duplicate_that_only_helm_4_rejects_is_no_failure(helm):
    with pytest.raises(RaftLabError, match="env: duplicate entries") as raised:
        helm(as_recorded("duplicate variable", 4), nodes())
    assert not isinstance(raised.value, RejectedManifestError)


def test_pods_are_diagnosed_while_helm_waits_for_a_hook(helm, monkeypatch):
    finding = Finding(problem="An image cannot be pulled.", target="pod/raft-0", timeout_s=0)
    monkeypatch.setattr("raftlab.clusters.kubernetes.diagnosis.RULES", [lambda _: [finding]])
    monkeypatch.setattr("raftlab.clusters.kubernetes.diagnosis.watching.INTERVAL_S", 0)

    with pytest.raises(DeploymentError, match="An image cannot be pulled"):
        helm("exec sleep 1000", nodes())


@pytest.mark.parametrize(
    ("selector", "expected"),
    [
        ("app=a", True),
        ("app == a, tier=db", True),
        ("app in (b, a),tier", True),
        ("app notin (b),!ui,tier!=web", True),
        ("app in (b,c)", False),
        ("app=a,ui", False),
        ("app=a,!tier", False),
        ("app!=a", False),
    ],
)
def test_selector_has_the_syntax_of_kubectl(selector, expected):
    assert matches(selector, {"app": "a", "tier": "db"}) == expected


def client_pod(phase, **status):
    metadata = {"name": "client", "labels": {"job-name": "client"}}
    return {"kind": "Pod", "metadata": metadata, "status": {"phase": phase, "containerStatuses": [status]}}


@pytest.mark.parametrize(
    ("client", "pods", "expected"),
    [
        (made("Pod", "client"), [client_pod("Succeeded")], "passed"),
        (made("Pod", "client"), [client_pod("Running", lastState={"terminated": {"exitCode": 0}})], "passed"),
        (made("Pod", "client"), [client_pod("Failed")], "inconclusive"),
        (made("Pod", "client"), [client_pod("Running")], "had not finished"),
        (made("Job", "client"), [], "had not finished"),
        (made("Job", "client", completions=2), [client_pod("Succeeded"), client_pod("Failed")], "inconclusive"),
    ],
)
def test_their_client_passes_only_with_exit_code_0(kubectl, monkeypatch, client, pods, expected):
    applied = deploy(client)
    kubectl.objects = pods
    kubectl.replies[" apply "] = ""  # the pods already have their last state
    monkeypatch.setattr(applied, "diagnose", list)

    result = their_client.run_client(applied)

    assert expected in (result.status if isinstance(result, ResultRow) else result)


@pytest.fixture
def docker(tmp_path, monkeypatch):
    """A valid folder in the current directory, and the stand-in for every program that builds its image."""
    monkeypatch.chdir(tmp_path)
    files = {"server.yaml": SERVER, "raft.yaml": yaml.safe_dump(nodes()), "client": "", "Dockerfile": ""}
    for name, text in files.items():
        Path(name).write_text(text, encoding="utf-8")

    programs = MagicMock(return_value="")
    monkeypatch.setattr(kind_cluster, "run_tool", programs)
    monkeypatch.setattr("raftlab.servers.pods.image.run_tool", programs)
    monkeypatch.setattr(kind_cluster, "lab_context", lambda: LAB)
    monkeypatch.setattr(kind_cluster, "find_registry", lambda *_: MagicMock(address="localhost:5001"))
    monkeypatch.setattr("raftlab.servers.own_deployment.folder_checks.require_linux", lambda: None)
    return programs


def test_docker_gets_the_dockerfile_target_and_arguments(docker, tmp_path):
    provide_image("kv", Image(directory=".", dockerfile="a/b", target="c", args={"D": "e f"}), Path(), LAB)

    (build,) = [call.args[0] for call in docker.call_args_list if call.args[0][1] == "build"]
    home = tmp_path.resolve()
    assert build[-4:] == [f"--file={home}/a/b", "--target=c", "--build-arg=D=e f", str(home)]


def test_machines_pull_as_the_kubelet_does(docker):
    docker.return_value = "machine"
    provide_image("kv:dev", Image(), Path(), LAB)
    docker.assert_any_call(["docker", "exec", "machine", "crictl", "pull", "docker.io/library/kv:dev"])


def test_image_without_a_directory_comes_from_the_local_docker(docker):
    provide_image("kv:dev", Image(), Path(), LAB)

    commands = [call.args[0][:3] for call in docker.call_args_list]
    assert ["docker", "tag", "kv:dev"] in commands
    assert "build" not in [command[1] for command in commands]


@pytest.mark.usefixtures("docker")
def test_directory_of_deployments_counts_as_nodes():
    Path("k8s").mkdir()
    for name in "abc":
        deployment = nodes(1) | {"kind": "Deployment", "metadata": {"name": name}}
        Path(f"k8s/{name}.YML").write_text(f"kind: twice\n{yaml.safe_dump(deployment)}", encoding="utf-8")
    Path("server.yaml").write_text(SERVER.replace("raft.yaml", "k8s"), encoding="utf-8")

    deployment = read_deployment(Path("server.yaml"))

    assert deployment.nodes == 3

    Path("server.yaml").write_text(SERVER.replace("raft.yaml", "k8s").replace("6000", "{a: 1, b: 2}"), encoding="utf-8")
    with pytest.raises(SettingsError, match="port: the node c is not among a, b"):
        read_deployment(Path("server.yaml"))


def deploy_and_test(context=LAB):
    done = CliRunner().invoke(run_named, ["all", "--server=server.yaml", f"--context={context}", "--json"])
    return done.exit_code, json.loads(done.stdout)


@pytest.mark.parametrize(
    ("context", "file", "text", "error"),
    [
        ("production", "client", "", "production is another cluster"),
        ("", "client", "", "needs Docker, and this directory has none"),
        (LAB, "server.yaml", SERVER.replace("directory", "folder"), "unknown field `folder`"),
        (LAB, "server.yaml", SERVER.replace("./client", "./missing"), "client: neither missing nor its Go source"),
        (LAB, "server.yaml", SERVER.replace("./client", "./client 'a"), "client: No closing quotation"),
        (LAB, "server.yaml", SERVER.replace("directory: .", "target: a"), "server: no `directory`"),
        (LAB, "server.yaml", SERVER.replace(".}", "., dockerfile: a}"), "a is not a file. Correct `dockerfile`"),
        (LAB, "server.yaml", SERVER.replace(".}", "., args: {GO: 1.20}}"), "quoted strings"),
        (LAB, "server.yaml", SERVER.replace("raft.yaml", "{chart: ., values: [a]}"), "a does not exist"),
        (LAB, "server.yaml", SERVER.replace("raft.yaml", "{chart: ., value: a}"), "unknown field value. Allowed"),
        (LAB, "server.yaml", SERVER.replace("6000", "{raft-0: 1}\nservice: kv"), "add the Service's port"),
        (LAB, "server.yaml", SERVER.replace("6000", "{raft-0: 0}"), "a mapping of node names to ports"),
        (LAB, "server.yaml", SERVER.replace("6000", "[1, 2]"), "a mapping of node names to ports"),
        (LAB, "server.yaml", SERVER.replace("app=raft", "app=kv"), "app=kv matches no pod"),
        (LAB, "raft.yaml", yaml.safe_dump(nodes(3) | {"kind": "Deployment"}), "expected 1, found 3."),
        (LAB, "raft.yaml", yaml.safe_dump(nodes(1) | {"kind": "Deployment"}), "expected 3 to 9, found 1."),
        (LAB, "raft.yaml", yaml.safe_dump(nodes(1)), "expected 3 to 9, found 1."),
        (LAB, "raft.yaml", yaml.safe_dump(nodes(None)), "expected 3 to 9, found 1."),
    ],
)
def test_mistake_is_refused_before_any_change(docker, kubectl, context, file, text, error):
    Path(file).write_text(text, encoding="utf-8")

    code, result = deploy_and_test(context)

    assert error in result["error"]
    assert code != 0
    assert (docker.called, kubectl.changes) == (False, [])


def test_error_of_docker_is_no_failure_of_the_server(docker, kubectl):
    docker.side_effect = RaftLabError("Cannot connect to the Docker daemon")
    code, result = deploy_and_test()
    assert (code, result["result"], kubectl.changes) == (1, "inconclusive", [])
