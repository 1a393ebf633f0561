"""`raftlab server new` in a folder that has its own manifests and Dockerfiles."""

import json
import shlex
import shutil
from pathlib import Path

import pytest
import yaml

from raft_zmq.errors import SettingsError
from raftlab import foreign
from raftlab.foreign._folder import describe_folder
from raftlab.foreign.file import read_running
from raftlab.foreign.trial import some_lines
from tests.unit.foreign.commands import run

IMAGE = "localhost:5001/kv:latest"
MAIN = 'package main\nimport "net/rpc"\n'


def nodes(**spec):
    container = {"image": IMAGE, "command": ["/bin/node"], "ports": [{"containerPort": 6000}]}
    template = {"metadata": {"labels": {"app": "kv"}}, "spec": {"containers": [container]}}
    return manifest("StatefulSet", "kv", template=template, **spec)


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


def described(changes):
    write(PROJECT | changes)
    run("server", "new")
    return read_running(Path("server.yaml"))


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


def test_dockerfile_that_compiles_needs_no_command():
    dockerfile = "FROM golang\nCOPY . .\nRUN go build -o /srv\nFROM scratch\nCOPY --from=0 /srv /bin/node\n"
    assert described({"kv/Dockerfile": dockerfile}).images[IMAGE].build == ""


@pytest.mark.parametrize("comment", ["# First: go build -o srv", "  # go install ./cmd/srv \\"])
def test_comment_in_a_dockerfile_compiles_nothing(comment):
    server = described({"docker/a/Dockerfile": f"FROM scratch\n{comment}\nCOPY srv /bin/node\n"})
    assert server.images[IMAGE].build.endswith("go build -o ../docker/a/srv ./cmd/srv")


def test_example_needs_no_edit():
    example = Path(__file__).parents[3] / "examples" / "assignment"
    shutil.copytree(example, ".", ignore=shutil.ignore_patterns("server.yaml"), dirs_exist_ok=True)

    draft = describe_folder(Path())
    assert draft.warnings == []
    assert yaml.safe_load(draft.text) == yaml.safe_load((example / "server.yaml").read_bytes())


@pytest.mark.parametrize("name", ["a: b #c", "$(x); 'y'", "yes", "1.0", "ñ\nz"])
def test_names_stay_text(name):
    server = described({f"{name}/Dockerfile": "COPY srv /bin/kv\n", f"{name}.json": service(name)})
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
    write(PROJECT | changes)
    assert warning in run("server", "new")
    assert warning in Path("server.yaml").read_text(encoding="utf-8")


def test_new_and_check_name_the_next_command(tmp_path):
    write(PROJECT | {"lab-client.go": "mine"}, "project")
    command = f"make lab SERVER={tmp_path.resolve() / 'project' / 'server.yaml'}"
    assert run("server", "new", "project").endswith(f"{command}\n")
    assert Path("project/lab-client.go").read_text(encoding="utf-8") == "mine"
    with pytest.raises(SettingsError, match=command):
        run("server", "check", "project/server.yaml")


@pytest.mark.parametrize(
    "files",
    [
        {"other-project/nodes.json": nodes()},
        {"nodes.yaml": "apiVersion: apps/v1\nkind: StatefulSet\nmetadata:\n  name: {{ .Release.Name }}\n"},
    ],
)
def test_other_folders_get_the_generic_template(files):
    write(files)
    run("server", "new")
    assert "node" in yaml.safe_load(Path("server.yaml").read_text(encoding="utf-8"))


def test_home_and_this_repository_are_not_deployments(tmp_path, monkeypatch):
    write(PROJECT)
    monkeypatch.setenv("HOME", str(tmp_path))
    assert describe_folder(tmp_path) is None
    assert describe_folder(Path(foreign.__file__).parents[2]) is None


@pytest.mark.parametrize("lines_before", [0, 30])
def test_go_panic_shows_the_frames_of_the_users_code(lines_before):
    library = ["runtime.gopanic({0x1})", "\t/usr/local/go/src/runtime/panic.go:860 +0x13a"] * 5
    own = ["raft/internal/raft.(*Node).Append(0xc0)", "\t/work/raft/internal/raft/raft.go:412 +0x1d"]
    callers = ["net/rpc.(*service).call(0xc0)", "\t/usr/local/go/src/net/rpc/server.go:383 +0x21"] * 5
    lines = [*["started"] * lines_before, "panic: index out of range", "", "goroutine 7 [running]:"]
    write({"n.out": "".join(f"12.5 {line}\n" for line in [*lines, *library, *own, *callers])})
    shown = some_lines(Path("n.out"))
    assert shown[shown.index("panic: index out of range") + 1 :] == own
