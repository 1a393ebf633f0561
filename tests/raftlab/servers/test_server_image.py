"""The image of a foreign server: which programs are compiled for it, and from which registry a cluster pulls it."""

import io
import secrets
import tarfile
from types import SimpleNamespace

import pytest

from raft_zmq.errors import SettingsError
from raftlab.servers.pods import image
from raftlab.servers.server_yaml.server_format import ServerDescription


@pytest.fixture
def commands(monkeypatch):
    """The commands that would run. `go list` finds two packages."""
    ran = []

    def run(command, *_, **__):
        ran.append(" ".join(command))
        if command[:2] == ["go", "build"]:
            (image.Path(command[3])).write_text("program for Linux")
        return {"list": "kv/cmd/srvraft\nkv/cmd/other\n", "version": "amd64\n"}.get(command[1], "")

    monkeypatch.setattr(image, "run_tool", run)
    return ran


def test_programs_in_go_are_compiled_for_the_image(tmp_path, commands):
    for name in ("go.mod", "lab-client.go", "srvraft", ".secret"):
        (tmp_path / name).write_text("of the user")
    (tmp_path / "artifacts").mkdir()
    file = io.BytesIO()
    image._write_context(ServerDescription(node="./srvraft {peers}", client="./lab-client"), tmp_path, file)
    with tarfile.open(fileobj=file) as archive:
        assert {*archive.getnames()} == {"go.mod", "lab-client.go", "lab-client", "srvraft", "Dockerfile"}
        assert archive.extractfile("srvraft").read() == b"program for Linux", "it replaces the one for this machine"
    assert [command.split()[-1] for command in commands if "build" in command] == ["lab-client.go", "kv/cmd/srvraft"]


@pytest.mark.parametrize(
    ("registry", "built"),
    [
        ("", ("arm64", "")),
        ("registry.example.org", ("amd64", "linux/amd64")),
    ],
    ids=["lab", "other cluster"],
)
def test_image_is_for_the_machines_of_the_cluster(tmp_path, monkeypatch, registry, built):
    """DOCKER_DEFAULT_PLATFORM is often set on a Mac. The lab runs in the container engine there, which is for ARM."""
    found = {}

    def run(command, *, env, **_):
        if command[1] == "build":
            found[command[0]] = env["GOARCH"] if command[0] == "go" else env[image.PLATFORM]
        if command[0] == "go":
            image.Path(command[3]).touch()
        return SimpleNamespace(returncode=0, stdout="arm64\n" if command[1] == "version" else "5001\n")

    monkeypatch.setattr(image.programs, "run", run)
    monkeypatch.setattr(image, "lab_context", lambda: "kind-lab")
    monkeypatch.setenv(image.PLATFORM, "linux/amd64")
    (tmp_path / "kv.go").touch()
    image.provide(
        ServerDescription(node="./kv {peers}", client="cat"), tmp_path, image.find_registry("kind-lab", registry)
    )
    assert (found["go"], found["docker"]) == built


def test_unchanged_server_keeps_its_tag_in_the_containerd_image_store(tmp_path, monkeypatch):
    """There, an attestation gives each build a new ID. Without one, `docker build` prints an ID that does not exist."""
    ids = {}

    def docker(command, *, env, **_):
        match command[1:]:
            case ["build", "--quiet", tag, _]:
                is_attested = env.get("BUILDX_NO_DEFAULT_ATTESTATIONS") != "1"
                ids[tag.removeprefix("--tag=") + ":latest"] = secrets.token_hex(6) if is_attested else "0123456789ab"
                return SimpleNamespace(returncode=0, stdout="sha256:of-the-configuration\n")
            case ["image", "ls", "--quiet", name]:
                return SimpleNamespace(returncode=0, stdout=f"{ids[name]}\n")
            case ["tag", name, _]:
                assert f"{name}:latest" in ids
        return SimpleNamespace(returncode=0, stdout="")

    monkeypatch.setattr(image.programs, "run", docker)
    (tmp_path / "Dockerfile").touch()
    server, registry = ServerDescription(node="kv {peers}", client="cat"), image.ImageRegistry("outside", "inside")

    assert {image.provide(server, tmp_path, registry) for _ in range(2)} == {f"inside/{image.NAME}:0123456789ab"}


@pytest.mark.parametrize(("context", "registry"), [("", ""), ("work", ""), ("", "registry.example.org")])
def test_only_a_named_cluster_is_used(monkeypatch, context, registry):
    monkeypatch.setattr(image, "lab_context", lambda: "")
    with pytest.raises(SettingsError, match="no lab on kind"):
        image.find_registry(context, registry)
