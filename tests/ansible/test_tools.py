"""The lab takes the tools on PATH when they fit. If a download fails, it tries conda-forge and Go, or says so."""

import hashlib
import os
import platform
import re
import ssl
import subprocess
import sys
import tarfile
import threading
from collections.abc import Callable, Iterator
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest
import yaml

from tests.ansible.conftest import FITTING, ROOT, Play

Run = Callable[..., Play]

TOOLS = yaml.safe_load((ROOT / "inventory" / "group_vars" / "lab" / "tools.yml").read_text())["tools_wanted"]
KIND, HELM, KUBECTL = (tool["version"] for tool in TOOLS)
ARCHITECTURE = {"x86_64": "amd64", "aarch64": "arm64"}.get(platform.machine(), platform.machine())

# Builds what it is asked for: `go install … MODULE@VERSION`, `go -C FOLDER build … -o PATH .`, `go version`.
FAKE_GO = """\
echo "$@" >> "$GO_CALLS"
case $1 in
  version) exit 0 ;;
  install) for argument; do :; done; program=${argument%@*}; echo built > "$GOBIN/${program##*/}" ;;
  -C) while [ "$1" != -o ]; do shift; done; echo built > "$2" ;;
esac
"""

# Installs its own arguments as the program helm.
FAKE_CONDA = """\
for argument; do case $argument in --prefix=*) prefix=${argument#*=} ;; esac; done
mkdir -p "$prefix/bin" && echo "$@" > "$prefix/bin/helm"
"""

# The tar of macOS has the options that everybody uses, and is not GNU tar.
BSD_TAR = """\
case "$*" in *--version*) echo "bsdtar 3.5.3 - libarchive 3.7.4" ;; *) exec /bin/tar "$@" ;; esac
"""

# A curl that trusts the server: it copies the release from the server's folder.
FAKE_CURL = """\
while [ "$1" != --output ]; do shift; done
cp "$(dirname "$0")/../release" "$2"
"""

# The fixture also looks for Helm beside Python.
CHART_TESTS = """\
import sys
from tests.chart.conftest import helm
sys.executable = __file__
def test_with_helm(helm): pass
def test_without_helm(): pass
"""


class Machine:
    """A machine whose only tools are those that a test puts there, and whose only web server has one folder."""

    def __init__(self, folder: Path, play: Run, web_server: str) -> None:
        self.web_server = web_server
        self.path = folder / "path"
        self.tools = folder / "tools"
        self.go_calls = folder / "go-calls"
        self._play = play
        self.path.mkdir()
        for tool in (*FITTING, "go"):
            self.has(tool, "exit 127")

    def has(self, name: str, script: str) -> None:
        program = self.path / name
        program.write_text(f"#!/bin/sh\n{script}\n")
        program.chmod(0o755)

    def preflight(self, **extra: object) -> Play:
        return self._run("playbooks/preflight.yml", lab_platform="local", lab_tools_needed="true", **extra)

    def make_helm(self) -> Play:
        return self._run("tools/helm.yml")

    def _run(self, playbook: str, **extra: object) -> Play:
        proxies = {"http_proxy": self.web_server, "https_proxy": self.web_server, "no_proxy": "127.0.0.1"}
        environment = {**proxies, "PATH": f"{self.path}:/usr/bin:/bin", "GO_CALLS": str(self.go_calls)}
        return self._play(playbook, environment=environment, lab_tools_dir=str(self.tools), **extra)


class Handler(SimpleHTTPRequestHandler):
    """Serves files, and rejects requests for other machines."""

    def log_message(self, format: str, *args: object) -> None:
        """Print nothing."""


@pytest.fixture
def web_server(tmp_path: Path) -> Iterator[str]:
    with ThreadingHTTPServer(("127.0.0.1", 0), partial(Handler, directory=str(tmp_path))) as server:
        threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.05}).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


@pytest.fixture
def untrusted_release(tmp_path: Path) -> Iterator[dict[str, object]]:
    """The settings for downloading kind from a server whose certificate Python cannot verify."""
    release, pem = tmp_path / "release", tmp_path / "server.pem"
    release.write_text("the release")
    checksum = hashlib.sha256(release.read_bytes()).hexdigest()
    pinned = {**TOOLS[0], "sha256": dict.fromkeys(TOOLS[0]["sha256"], checksum)}

    request = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=127.0.0.1"]
    subprocess.run([*request, "-keyout", pem, "-out", pem], check=True, capture_output=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(pem)

    with ThreadingHTTPServer(("127.0.0.1", 0), partial(Handler, directory=str(tmp_path))) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.05}).start()
        try:
            yield {"tools_release": f"https://127.0.0.1:{server.server_port}/release", "tools_wanted": [pinned]}
        finally:
            server.shutdown()


@pytest.fixture
def machine(tmp_path: Path, play: Run, web_server: str) -> Machine:
    machine = Machine(tmp_path, play, web_server)
    for name, output in FITTING.items():
        machine.has(name, f"echo '{output}'")
    return machine


@pytest.mark.nightly
def test_unsuitable_tool_ends_the_run(machine: Machine) -> None:
    machine.has("helm", "echo v5.0.1")
    done = machine.preflight()
    assert done.returncode == 2
    line = next(line for line in done.output.splitlines() if line.startswith("[ERROR]") and "expected" in line)
    assert "helm: expected a version from" in line
    assert re.search(r"found 5.0.1; the download failed \(.+\), and Go is not available to build it. Put helm", line)


@pytest.mark.nightly
def test_go_builds_missing_and_unsuitable_tools_without_downloads(machine: Machine) -> None:
    machine.has("kind", "exit 127")
    machine.has("helm", "echo v3.9.4")
    machine.has("kubectl", "echo Client Version: v1.30.2")
    machine.has("go", FAKE_GO)
    done = machine.preflight()
    assert done.returncode == 0, done.output
    assert sorted(program.name for program in machine.tools.iterdir()) == ["helm", "kind", "kubectl"]
    calls = machine.go_calls.read_text()
    assert f"sigs.k8s.io/kind@v{KIND}" in calls
    assert f"internal/version.version=v{HELM}" in calls
    assert f"helm.sh/helm/v3/cmd/helm@v{HELM}" in calls
    assert f"component-base/version.gitVersion=v{KUBECTL}" in calls


@pytest.mark.nightly
def test_download_must_have_the_pinned_checksum_and_needs_no_gnu_tar(machine: Machine, tmp_path: Path) -> None:
    machine.has("helm", "exit 127")
    machine.has("tar", BSD_TAR)
    release = tmp_path / "helm.tar.gz"
    with tarfile.open(release, "w:gz") as archive:
        archive.add(machine.path / "kind", f"{platform.system().lower()}-{ARCHITECTURE}/helm")
    checksum = hashlib.sha256(release.read_bytes()).hexdigest()
    (tmp_path / "helm.tar.gz.sha256sum").write_text(f"{checksum}  helm.tar.gz\n")
    address = f"{machine.web_server}/{release.name}"
    assert "did not match" in machine.preflight(tools_release=address).output, "the server's checksum proves nothing"
    pinned = {**TOOLS[1], "sha256": dict.fromkeys(TOOLS[1]["sha256"], checksum)}
    done = machine.preflight(tools_release=address, tools_wanted=[pinned])
    assert done.returncode == 0, done.output
    assert (machine.tools / "helm").read_text() == (machine.path / "kind").read_text()


@pytest.mark.nightly
def test_curl_downloads_if_python_lacks_certificates(machine: Machine, untrusted_release: dict[str, object]) -> None:
    machine.has("kind", "exit 127")
    machine.has("curl", FAKE_CURL)

    done = machine.preflight(**untrusted_release)

    assert done.returncode == 0, done.output
    (kind,) = machine.tools.iterdir()
    assert (kind.name, kind.read_text(), os.access(kind, os.X_OK)) == ("kind", "the release", True)


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("curl", "error"),
    [("exit 127", "Install Certificates.command"), (FAKE_CURL + 'echo changed >> "$2"', "did not match")],
    ids=["no curl", "other checksum"],
)
def test_failed_download_with_curl_is_explained_and_leaves_no_file(
    machine: Machine, untrusted_release: dict[str, object], curl: str, error: str
) -> None:
    machine.has("kind", "exit 127")
    machine.has("curl", curl)

    done = machine.preflight(**untrusted_release)

    assert done.returncode == 2
    assert error in " ".join(done.output.split())
    assert list(machine.tools.iterdir()) == []


@pytest.mark.slow
def test_helm_comes_from_conda_forge_if_the_download_fails(machine: Machine) -> None:
    machine.has("helm", "exit 127")
    machine.has("micromamba", FAKE_CONDA)
    machine.has("go", FAKE_GO)

    done = machine.make_helm()

    assert done.returncode == 0, done.output
    assert "Could not install" not in done.output
    arguments = (machine.tools / "helm").read_text()
    assert "--override-channels --channel=conda-forge kubernetes-helm>=3.14.0,<4" in arguments
    assert not machine.go_calls.exists()


@pytest.mark.nightly
def test_make_helm_explains_a_missing_helm_and_compiles_nothing(machine: Machine) -> None:
    conda_error = "conda-forge is unreachable"
    machine.has("helm", "exit 127")
    machine.has("go", FAKE_GO)
    machine.has("conda", f"echo {conda_error} >&2; exit 1")

    done = machine.make_helm()

    assert done.returncode == 0, done.output
    assert re.search(
        rf"Could not install helm: the download failed \(.+\)\. ?{conda_error}", " ".join(done.output.split())
    )
    assert list(machine.tools.iterdir()) == []
    assert not machine.go_calls.exists()


@pytest.mark.slow
@pytest.mark.parametrize(("ci", "outcome"), [("", "1 passed, 1 skipped"), ("true", "1 passed, 1 error")])
def test_chart_without_helm_is_skipped_but_fails_in_ci(tmp_path: Path, ci: str, outcome: str) -> None:
    (tmp_path / "conftest.py").write_text((ROOT / "tests" / "conftest.py").read_text())
    (tmp_path / "test_it.py").write_text(CHART_TESTS)

    done = subprocess.run(
        [sys.executable, "-m", "pytest", "-rs", "-p", "no:cacheprovider", "."],
        cwd=tmp_path,
        env={**os.environ, "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "PYTHONPATH": str(ROOT), "PATH": "", "CI": ci},
        capture_output=True,
        text=True,
    )

    assert outcome in done.stdout, done.stdout
    assert "needs Helm: put helm, micromamba or conda on PATH" in done.stdout
    assert done.returncode == (1 if ci else 0)


def test_kubectl_module_has_the_pinned_version() -> None:
    module = (ROOT / "roles" / "tools" / "files" / "kubectl" / "go.mod").read_text()
    assert f"k8s.io/kubectl v0{KUBECTL.removeprefix('1')}" in module
