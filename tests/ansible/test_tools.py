"""The lab downloads a tool that PATH lacks. For the tests, `make helm` also tries conda-forge."""

import hashlib
import os
import platform
import re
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

from tests import ROOT
from tests.ansible.conftest import Play
from tests.ansible.deciding import FITTING

Run = Callable[..., Play]

TOOLS = yaml.safe_load((ROOT / "inventory" / "group_vars" / "lab" / "tools.yml").read_text())["tools_wanted"]
ARCHITECTURE = {"x86_64": "amd64", "aarch64": "arm64"}.get(platform.machine(), platform.machine())


# Installs its own arguments as the program helm.
FAKE_CONDA = """\
for argument; do case $argument in --prefix=*) prefix=${argument#*=} ;; esac; done
mkdir -p "$prefix/bin" && echo "$@" > "$prefix/bin/helm"
"""

# The tar of macOS has the options that everybody uses, and is not GNU tar.
BSD_TAR = """\
case "$*" in *--version*) echo "bsdtar 3.5.3 - libarchive 3.7.4" ;; *) exec /bin/tar "$@" ;; esac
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
        self._play = play
        self.path.mkdir()
        for tool in FITTING:
            self.has(tool, "exit 127")

    def has(self, name: str, script: str) -> None:
        program = self.path / name
        program.write_text(f"#!/bin/sh\n{script}\n")
        program.chmod(0o755)

    def install(self, **extra: object) -> Play:
        return self._run("playbooks/tools.yml", **extra)

    def make_helm(self) -> Play:
        return self._run("tools/helm.yml")

    def _run(self, playbook: str, **extra: object) -> Play:
        proxies = {"http_proxy": self.web_server, "https_proxy": self.web_server, "no_proxy": "127.0.0.1"}
        environment = {**proxies, "PATH": f"{self.path}:/usr/bin:/bin"}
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
def machine(tmp_path: Path, play: Run, web_server: str) -> Machine:
    machine = Machine(tmp_path, play, web_server)
    for name, output in FITTING.items():
        machine.has(name, f"echo '{output}'")
    return machine


@pytest.mark.nightly
def test_unsuitable_tool_ends_the_run(machine: Machine) -> None:
    machine.has("helm", "echo v5.0.1")
    done = machine.install()
    assert done.returncode == 2
    assert re.search(r"unsuitable version, and its download failed \(.+\). Put helm \S+ on PATH", done.text())
    assert list(machine.tools.iterdir()) == []


def test_download_must_have_the_pinned_checksum_and_needs_no_gnu_tar(machine: Machine, tmp_path: Path) -> None:
    machine.has("helm", "exit 127")
    machine.has("tar", BSD_TAR)
    release = tmp_path / "helm.tar.gz"
    with tarfile.open(release, "w:gz") as archive:
        archive.add(machine.path / "kind", f"{platform.system().lower()}-{ARCHITECTURE}/helm")
    checksum = hashlib.sha256(release.read_bytes()).hexdigest()
    (tmp_path / "helm.tar.gz.sha256sum").write_text(f"{checksum}  helm.tar.gz\n")
    address = f"{machine.web_server}/{release.name}"
    assert "did not match" in machine.install(tools_release=address).output, "the server's checksum proves nothing"
    pinned = {**TOOLS[1], "sha256": dict.fromkeys(TOOLS[1]["sha256"], checksum)}
    done = machine.install(tools_release=address, tools_wanted=[pinned])
    assert done.returncode == 0, done.output
    assert (machine.tools / "helm").read_text() == (machine.path / "kind").read_text()


@pytest.mark.slow
def test_helm_comes_from_conda_forge_if_the_download_fails(machine: Machine) -> None:
    machine.has("helm", "exit 127")
    machine.has("micromamba", FAKE_CONDA)

    done = machine.make_helm()

    assert done.returncode == 0, done.output
    assert "did not provide" not in done.output
    arguments = (machine.tools / "helm").read_text()
    assert "--override-channels --channel=conda-forge kubernetes-helm>=3.14.0,<4" in arguments


@pytest.mark.nightly
def test_make_helm_explains_a_missing_helm(machine: Machine) -> None:
    conda_error = "conda-forge is unreachable"
    machine.has("helm", "exit 127")
    machine.has("conda", f"echo {conda_error} >&2; exit 1")

    done = machine.make_helm()

    assert done.returncode == 0, done.output
    assert re.search(rf"its download failed \(.+\).* did not provide it either. {conda_error}", done.text())
    assert list(machine.tools.iterdir()) == []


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
