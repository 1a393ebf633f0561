"""`raftlab server new` in a folder that has its own manifests and Dockerfiles."""

import json
import shlex
import shutil
from pathlib import Path

import pytest
import yaml

from raft_zmq.errors import SettingsError
from raftlab import servers
from raftlab.servers.command import TEMPLATES
from raftlab.servers.draft.ways_to_deploy import NoManifestsError
from raftlab.servers.draft.writing import describe_folder
from raftlab.servers.manifests import capabilities, rendering
from raftlab.servers.manifests.inspection import find_nodes
from raftlab.servers.manifests.rendering import objects_of, render_all
from raftlab.servers.platforms.described_server import not_tested
from raftlab.servers.server_yaml.reading import read_running
from raftlab.servers.server_yaml.server_format import Chart
from raftlab.servers.smoke_test.first_operations import some_lines
from tests import ROOT
from tests.raftlab.servers.commands import run
from tests.support.kubectl import Exit

IMAGE = "localhost:5001/kv:latest"
MAIN = 'package main\nimport "net/rpc"\n'


def nodes(kind="StatefulSet", name="kv", app="kv", container=None, replicas=3, **spec):
    container = {"image": IMAGE, "command": ["/bin/node"], "ports": [{"containerPort": 6000}], **(container or {})}
    template = {"metadata": {"labels": {"app": app}}, "spec": {"containers": [container]}}
    return manifest(kind, name, template=template, replicas=replicas, **spec)


def service(name, app="kv", port=6000, **spec):
    return manifest("Service", name, selector={"app": app}, ports=[{"port": port, "targetPort": 6000}], **spec)


def manifest(kind, name, **spec):
    return json.dumps({"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, "spec": spec})


PROJECT = {
    "nodes.json": nodes(),
    "peers.json": service("peers", clusterIP="None"),
    "docker/a/Dockerfile": "FROM scratch\nCOPY srv /bin/node\n",
    "docker/b/Dockerfile": "FROM scratch\nCOPY clt /bin/client\n",
    "code/go.mod": "module kv\n",
    "code/cmd/srv/main.go": MAIN,
    "code/cmd/clt/main.go": MAIN,
}


@pytest.fixture(autouse=True)
def in_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def write(files, folder="."):
    for name, text in files.items():
        Path(folder, name).parent.mkdir(parents=True, exist_ok=True)
        Path(folder, name).write_text(text, encoding="utf-8")


def drafted(files):
    """The settings, and the command's output on one line."""
    write(files)
    said = " ".join(run("server", "new").split())
    return read_running(Path("server.yaml")), said


def described(changes):
    return drafted(PROJECT | changes)[0]


@pytest.mark.parametrize("old_binary", [{}, {"docker/a/srv": "\x7fELF\0"}])
def test_names_are_enough_without_a_script(old_binary):
    server = described(old_binary)
    assert server.manifests == ("peers.json", "nodes.json")
    assert (server.pods, server.port, server.service, server.in_memory) == ("app=kv", 6000, "peers", True)
    assert server.images[IMAGE].directory == "docker/a"
    assert server.images[IMAGE].build == "cd ./code && CGO_ENABLED=0 go build -o ../docker/a/srv ./cmd/srv"
    assert Path("lab-client.go").exists()


def test_script_decides_and_is_not_run():
    script = f"""touch ran
        TAG={IMAGE}
        (cd code/cmd/clt && go build -tags x -o ../../../docker/b/clt main.go >/dev/null 2>&1)
        cd docker/b  # not the Dockerfile that the names suggest
        docker build . -t "$TAG"
        cd ../..; ./apply.sh"""
    apply = "# kubectl apply -f a-stale.json\nsudo kubectl apply -f nodes.json -f peers.json"
    server = described({"up.sh": script, "apply.sh": apply, "a-stale.json": nodes()})
    assert server.manifests == ("nodes.json", "peers.json")
    assert server.images[IMAGE].build == (
        "cd ./code/cmd/clt && CGO_ENABLED=0 go build -tags x -o ../../../docker/b/clt main.go"
    )
    assert not Path("ran").exists()


def test_service_for_clients_is_named_despite_its_selector():
    assert described({"front.json": service("front", app="typo", port=80)}).service == "front:80"


def test_volume_means_that_data_must_survive():
    assert not described({"nodes.json": nodes(volumeClaimTemplates=[{"metadata": {"name": "data"}}])}).in_memory


@pytest.mark.parametrize(("base", "command"), [("tools", "go build -o /srv"), ("docker.io/golang:alpine", "make")])
def test_dockerfile_that_compiles_needs_no_command(base, command):
    dockerfile = f"FROM {base}\nCOPY go.su[m] .\nCOPY . .\nRUN {command}\nFROM scratch\nCOPY --from=0 /srv /bin/kv\n"
    makefile = "all:\n\tgo build -o srv ./code/cmd/srv"
    server, said = drafted({"nodes.json": nodes(), "Dockerfile": dockerfile, "Makefile": makefile})
    assert (server.images[IMAGE].directory, server.images[IMAGE].build) == (".", "")
    assert "`build`" not in said


def test_dockerfile_in_the_directory_of_a_chart_is_found(monkeypatch):
    monkeypatch.setenv("PATH", "")  # no Helm: the plain manifests have the nodes
    server = drafted({"nodes.json": nodes(), "kv/Chart.yaml": "name: kv", "kv/Dockerfile": "FROM scratch"})[0]
    assert server.images[IMAGE].directory == "kv"


def test_settings_of_another_tool_are_no_manifest():
    skaffold = "apiVersion: skaffold/v4beta1\nkind: Config\nmetadata: {name: kv}"
    assert "skaffold.yaml" not in described({"skaffold.yaml": skaffold}).manifests


def test_service_without_a_name_is_reported_and_not_used():
    server, said = drafted(PROJECT | {"front.json": service(None)})
    assert server.service == "peers"
    assert "Add metadata.name to the Service" in said


@pytest.mark.parametrize("comment", ["# First: go build -o srv", "  # go install ./cmd/srv \\"])
def test_comment_in_a_dockerfile_compiles_nothing(comment):
    server = described({"docker/a/Dockerfile": f"FROM scratch\n{comment}\nCOPY srv /bin/node\n"})
    assert server.images[IMAGE].build.endswith("go build -o ../docker/a/srv ./cmd/srv")


def test_example_needs_no_edit():
    example = ROOT / "examples" / "assignment"
    shutil.copytree(example, ".", ignore=shutil.ignore_patterns("server.yaml"), dirs_exist_ok=True)

    draft = describe_folder(Path())
    assert draft.warnings == []
    assert yaml.safe_load(draft.text) == yaml.safe_load((example / "server.yaml").read_bytes())


@pytest.mark.parametrize("name", ["a: b #c", "$(x); 'y'", "yes", "1.0", "ñ\nz"])
def test_names_stay_text(name):
    server = described({f"{name}/Dockerfile": "FROM scratch\nCOPY srv /bin/kv\n", f"{name}.json": service(name)})
    assert (server.images[IMAGE].directory, server.service) == (name, name)
    assert f"{name}.json" in server.manifests
    assert shlex.split(server.images[IMAGE].build)[-2] == f"../{name}/srv"


@pytest.mark.parametrize(
    ("changes", "warning"),
    [
        ({"docker/a/Dockerfile": "FROM scratch"}, f"Add `directory` for {IMAGE}"),
        ({"code/cmd/srv/main.go": ""}, "Add the command that makes srv"),
        ({"old.json": nodes()}, "old.json is left out"),
        ({"code/cmd/srv/main.go": "package main", "code/cmd/clt/main.go": ""}, "Edit `client`"),
    ],
)
def test_warnings_are_in_the_file_and_on_the_terminal(changes, warning):
    assert warning in drafted(PROJECT | changes)[1]
    assert warning in Path("server.yaml").read_text(encoding="utf-8")


def test_new_and_check_name_the_next_command(tmp_path):
    write(PROJECT | {"lab-client.go": "mine"}, "project")
    command = f"make lab SERVER={tmp_path.resolve() / 'project' / 'server.yaml'}"
    assert run("server", "new", "project").endswith(f"{command}\n")
    assert Path("project/lab-client.go").read_text(encoding="utf-8") == "mine"
    with pytest.raises(SettingsError, match=command):
        run("server", "check", "project/server.yaml")


@pytest.mark.parametrize(
    "files", [{}, {"a.json": service("kv")}, {"api.json": '{"example": {"apiVersion": "v1", "kind": "Pod"}}'}]
)
def test_folder_without_workloads_gets_the_local_template(files):
    write(files)
    said = " ".join(run("server", "new").split())
    assert "Found no Kubernetes workload. server.yaml therefore describes nodes that run as local processes" in said
    assert "node" in yaml.safe_load(Path("server.yaml").read_text(encoding="utf-8"))


@pytest.mark.parametrize(
    ("files", "found"),
    [
        ({"k8s/a.json": nodes("Deployment")}, "Found the Deployment kv .* with 3 replicas in k8s/a.json. The nodes"),
        ({"a.yaml": "apiVersion: v1\nkind: StatefulSet\nmetadata: {{ name }}\n"}, "Found a.yaml with placeholders"),
        (
            {f"{name}.json": nodes("Deployment", name, container={"image": name}, replicas=1) for name in "abc"},
            r"Deployment c \(image c\) in c.json.* run the same image",
        ),
    ],
)
def test_refusal_says_why_and_writes_nothing(files, found):
    write(files)
    with pytest.raises(SettingsError, match=f"(?s){found}.*--like http"):
        run("server", "new")
    assert not Path("server.yaml").exists()


@pytest.mark.parametrize(
    ("node", "advice"),
    [
        ({"build": "."}, "the ENTRYPOINT of Dockerfile, if it has one, followed by its CMD."),
        (
            {"build": {"context": "kv", "dockerfile": "node.docker"}, "command": "--token=correct-horse"},
            "the ENTRYPOINT of kv/node.docker, if it has one, followed by `command` of the service a in compose.yaml.",
        ),
        (
            {"image": "kv", "entrypoint": ["kv"], "environment": {"TOKEN": "correct-horse"}},
            "`node`: `entrypoint` of the service a in compose.yaml. Put the variables from its `environment` in front",
        ),
        (None, "the ENTRYPOINT of the image grafana"),
    ],
)
def test_compose_folder_gets_the_http_template_and_the_place_of_its_command(node, advice):
    write({"compose.yaml": json.dumps({"services": {"ui": {"image": "grafana"}, **dict.fromkeys("abc", node)}})})

    said = " ".join(run("server", "new").split())

    assert advice in said.partition("To do:")[2]
    assert "kompose" not in said
    assert "correct-horse" not in said
    assert Path("server.yaml").read_bytes() == (TEMPLATES / "http" / "server.yaml").read_bytes()


def test_to_do_has_no_guesses():
    _, said = drafted(PROJECT | {"old.json": nodes(), "code/cmd/srv/main.go": ""})

    guesses, _, to_do = said.partition("Guesses:")[2].partition("To do:")
    assert "old.json is left out" in guesses
    assert "Add the command that makes srv" in to_do
    assert "Check" not in to_do


def test_advice_for_a_missing_helm_depends_on_whether_it_is_installed(monkeypatch, tmp_path):
    write({"chart/Chart.yaml": "name: kv"})
    monkeypatch.setenv("PATH", "")
    monkeypatch.setattr("sys.executable", str(tmp_path / "bin" / "python"))

    with pytest.raises(SettingsError, match=r"helm is not on PATH\. Install it\."):
        run("server", "new")

    write({"bin/helm": ""})
    with pytest.raises(SettingsError, match=f"It is in {tmp_path / 'bin'}, so add"):
        run("server", "new")


def test_local_template_is_still_available():
    write(PROJECT)
    run("server", "new", "--like", "own")
    assert "node" in yaml.safe_load(Path("server.yaml").read_text(encoding="utf-8"))


def test_unreadable_manifest_is_an_error_only_if_it_may_have_the_nodes():
    write({"k8s/broken.yaml": "apiVersion: v1\nkind: StatefulSet\n spec: [\n"})
    with pytest.raises(SettingsError, match=r"broken\.yaml:3: not valid YAML"):
        run("server", "new")
    assert not Path("server.yaml").exists()

    assert "k8s/broken.yaml is left out" in drafted({"k8s/nodes.json": nodes()})[1]


def test_home_and_this_repository_are_not_deployments(tmp_path, monkeypatch):
    write(PROJECT)
    monkeypatch.setenv("HOME", str(tmp_path))
    for folder in (tmp_path, Path(servers.__file__).parents[2]):
        with pytest.raises(NoManifestsError, match="not searched"):
            describe_folder(folder)


@pytest.mark.parametrize(("name", "encoding"), [("deploy/k8s/base/kv.yml", "utf-8"), ("raft.YAML", "utf-8-sig")])
def test_manifest_is_found_at_any_depth(name, encoding):
    write({name: ""})
    Path(name).write_text(yaml.safe_dump(json.loads(nodes())), encoding=encoding, newline="\r\n")
    assert drafted({})[0].manifests == (name,)


def test_manifest_in_utf_16_is_not_overlooked():
    Path("kv.yaml").write_text(nodes(), encoding="utf-16")
    with pytest.raises(SettingsError, match=r"kv\.yaml:1: expected UTF-8 text"):
        drafted({})


def test_other_directories_contribute_only_what_the_nodes_need():
    mounting = nodes(container={"envFrom": [{"configMapRef": {"name": "settings"}}]})
    server, said = drafted(
        {
            "k8s/sets/kv.json": mounting,
            "k8s/sets/monitor.json": manifest("ServiceMonitor", "kv").replace('"v1"', '"monitoring.coreos.com/v1"'),
            "k8s/services/kv.json": service("kv"),
            "k8s/config/settings.json": manifest("ConfigMap", "settings"),
            "k8s/config/unused.json": manifest("ConfigMap", "unused"),
            "old/version/1/kv.json": nodes(),
        }
    )
    assert server.manifests == ("k8s/config/settings.json", "k8s/services/kv.json", "k8s/sets/kv.json")
    assert "nodes are also defined in the directory old/version/1" in said
    assert "monitor.json is left out, because the lab's cluster does not know the kind ServiceMonitor" in said


@pytest.mark.parametrize("path", ["demo/{}.json", "demo/{}/node.json"])
def test_each_deployment_is_a_node(path):
    files = {path.format(name): nodes("Deployment", name, app=name, replicas=1) for name in "abc"}
    files |= {path.format(f"service-{name}"): service(name, app=name) for name in "abc"}
    files[path.format("ui")] = nodes("Deployment", "ui", app="ui", container={"image": "nginx"}, replicas=1)

    server, _ = drafted(files)

    assert (server.pods, server.port, server.service) == ("app in (a,b,c)", 6000, "")


PORTS = {"a": 8080, "b": 8081, "c": 8082}


def with_port(name):
    container = {"ports": [{"name": "http", "containerPort": PORTS[name]}], "args": [str(PORTS)]}
    found = json.loads(nodes("Deployment", name, container=container, replicas=1))
    found["spec"]["template"]["metadata"]["labels"]["node"] = name
    return json.dumps(found)


@pytest.mark.parametrize(
    ("services", "expected"),
    [
        ([manifest("Service", name, selector={"node": name}, ports=[{"port": PORTS[name]}]) for name in PORTS], ""),
        ([manifest("Service", "kv", selector={"app": "kv"}, ports=[{"port": 80, "targetPort": "http"}])], "kv:80"),
        ([manifest("Service", "kv", selector={"app": "kv"}, ports=[{"port": 8080}])], ""),
        ([manifest("Service", "kv", selector={"app": "kv"}, ports=[{"port": 8080}], clusterIP="None")], ""),
    ],
    ids=["one each", "port by name", "port of one node", "headless"],
)
def test_each_node_has_its_own_port_and_a_service_must_lead_to_all(services, expected):
    server, _ = drafted({"kv.yaml": "\n---\n".join([*map(with_port, PORTS), *services])})
    assert (server.port, server.service) == (PORTS, expected)


def test_nodes_are_not_the_database_that_they_use():
    files = {"a.json": nodes(name="etcd", app="etcd", container={"image": "etcd:v3.5.0"}), "b.json": nodes()}
    server, said = drafted(files)
    assert server.pods == "app=kv"
    assert "could also be the pods of the StatefulSet etcd" in said


def test_deployment_with_the_labels_of_the_statefulset_is_no_node():
    server, _ = drafted({"a.json": nodes(), "b.json": nodes("Deployment", "client", replicas=1)})
    (found,) = find_nodes(objects_of(render_all(server, Path())), server.pods)
    assert found["kind"] == "StatefulSet"


def named_ports(field, **ports):
    return [{"name": name.replace("_", "-"), field: number} for name, number in ports.items()]


@pytest.mark.parametrize(
    ("container", "in_service"),
    [
        ({"ports": named_ports("containerPort", http=7000)}, [{"port": 8000}]),
        ({}, named_ports("port", raft_grpc=9001, client_http=8000)),
        ({}, named_ports("port", http_metrics=9090, peer=7000, main=8000)),
        ({"ports": named_ports("containerPort", peer=7000, client=8000)}, named_ports("port", peer=7000)),
        ({"ports": named_ports("containerPort", a=7000, b=8000)}, [{"port": 80, "targetPort": "b"}]),
        ({"ports": [{"containerPort": 8000}], "args": ["--listen=:8000"]}, [{"port": 80}]),
    ],
)
def test_port_comes_from_the_service_and_the_names(container, in_service):
    headless = manifest("Service", "kv", clusterIP="None", selector={"app": "kv"}, ports=in_service)
    server, _ = drafted({"a.json": nodes(container=container), "b.json": headless})
    assert (server.port, server.service) == (8000, "kv")


@pytest.mark.parametrize("policy", ["Never", "IfNotPresent"])
@pytest.mark.parametrize(
    ("dockerfile", "setting"), [("Dockerfile", ""), ("deploy/Dockerfile",) * 2, ("node.dockerfile",) * 2]
)
def test_only_dockerfile_is_built(policy, dockerfile, setting):
    container = {"image": "tinykv:dev", "imagePullPolicy": policy}
    server, said = drafted({"k8s/kv.json": nodes(container=container), dockerfile: "FROM python\nCOPY . /app\n"})
    assert (server.images["tinykv:dev"].directory, server.images["tinykv:dev"].dockerfile) == (".", setting)
    assert f"tinykv:dev is built from {dockerfile}" in said


def test_image_that_a_dockerfile_extends_is_pulled():
    server, said = drafted({"kv.json": nodes(container={"image": "etcd:3"}), "Dockerfile": "FROM etcd:3\n"})
    assert not server.images
    assert "the cluster pulls etcd:3" in said


def test_options_of_docker_build_are_copied_or_reported():
    script = f"docker build -f deploy/Dockerfile --target=server --build-arg GO=1.20 --network host -t {IMAGE} ."
    server, said = drafted({"kv.json": nodes(), "deploy/Dockerfile": "FROM a AS server", "scripts/up.sh": script})

    image = server.images[IMAGE]
    assert (image.directory, image.dockerfile, image.target) == (".", "deploy/Dockerfile", "server")
    assert image.args == {"GO": "1.20"}
    assert "The lab ignores --network" in said


def test_build_that_the_parser_cannot_read_is_reported():
    dockerfile = "FROM go AS build\nFROM a AS server\nCOPY --from=build /a /a\nFROM a AS tests\n"
    script = 'docker build \\\n --target server -t "${IMAGE:-kv}" .'
    _, said = drafted({"kv.json": nodes(), "Dockerfile": dockerfile, "up.sh": script})
    assert "the Dockerfile has server, tests" in said
    assert "up.sh runs `docker build` with such options" in said


def test_in_memory_is_printed_and_limits_the_verdict():
    server, said = drafted(PROJECT)
    assert "in_memory: the nodes have no persistent volume" in said
    assert any("in_memory" in gap for gap in not_tested(server))


@pytest.mark.parametrize("lines_before", [0, 30])
def test_go_panic_shows_the_frames_of_the_users_code(lines_before):
    library = ["runtime.gopanic({0x1})", "\t/usr/local/go/src/runtime/panic.go:860 +0x13a"] * 5
    own = ["raft/internal/raft.(*Node).Append(0xc0)", "\t/src/raft/internal/raft/raft.go:412 +0x1d"]
    callers = ["net/rpc.(*service).call(0xc0)", "\t/usr/local/go/src/net/rpc/server.go:383 +0x21"] * 5
    lines = [*["started"] * lines_before, "panic: index out of range", "", "goroutine 7 [running]:"]
    write({"n.out": "".join(f"12.5 {line}\n" for line in [*lines, *library, *own, *callers])})
    shown = some_lines(Path("n.out"))
    assert shown[shown.index("panic: index out of range") + 1 :] == own


def install(tmp_path, monkeypatch, **scripts):
    for name, script in scripts.items():
        write({f"bin/{name}": f"#!/bin/sh\n{script}\n"})
        Path("bin", name).chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path / "bin"), prepend=":")


def test_kubectl_renders_a_kustomization(kubectl):
    kubectl.replies["kustomize"] = lambda call: (
        Path(call.words[1], "nodes.json").read_text(encoding="utf-8").replace("6000", "7000")
    )

    server, _ = drafted({"k8s/base/nodes.json": nodes(), "k8s/base/kustomization.yaml": "resources: [nodes.json]"})

    assert (server.manifests, server.port) == (("k8s/base",), 7000)


@pytest.mark.parametrize(
    ("overlays", "chosen", "other"),
    [(["dev"], "overlays/dev", "base"), (["dev", "prod"], "base", "overlays/dev, the kustomization overlays/prod")],
)
def test_only_overlay_is_preferred_to_its_base(kubectl, overlays, chosen, other):
    kubectl.replies["kustomize"] = lambda _: Path("base/nodes.json").read_text(encoding="utf-8")
    write({f"overlays/{name}/kustomization.yaml": "resources: [../../base/]" for name in overlays})

    server, said = drafted({"base/nodes.json": nodes(), "base/kustomization.yaml": "resources: [nodes.json]"})

    assert server.manifests == (chosen,)
    assert f"nodes are also defined in the kustomization {other}." in said


@pytest.mark.parametrize(
    ("context", "reply", "version"),
    [
        ("kind-lab", '{"serverVersion": {"gitVersion": "v1.29.3"}}', "v1.29.3"),
        ("kind-lab", Exit("", stdout="{}"), capabilities.KUBE_VERSION),
        ("", '{"serverVersion": {"gitVersion": "v1.29.3"}}', capabilities.KUBE_VERSION),
    ],
    ids=["cluster", "stopped cluster", "no cluster"],
)
def test_chart_is_rendered_for_the_version_of_the_labs_cluster(kubectl, tmp_path, monkeypatch, context, reply, version):
    install(tmp_path, monkeypatch, helm='echo "$@" >arguments')
    kubectl.replies["^kubectl"] = reply
    monkeypatch.setattr(capabilities, "lab_context", lambda: context)

    rendering.render(Chart(chart="kv"), Path())

    assert f"--kube-version={version}" in Path("arguments").read_text(encoding="utf-8").split()


def test_chart_sees_the_newest_kinds_before_the_cluster_exists(monkeypatch):
    monkeypatch.setattr(capabilities, "lab_context", lambda: "")

    version, kinds = capabilities.template_options([])

    assert version.startswith("--kube-version=v1.37."), "update STABLE_KINDS together with the version"
    assert "storagemigration.k8s.io/v1/StorageVersionMigration" in kinds.split(",")


def test_top_directory_is_named_in_words():
    assert "manifests: the top directory." in drafted({"nodes.json": nodes()})[1]
