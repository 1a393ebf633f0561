"""This machine: the lab's folders, the environment of its commands, and the questions that it asks other programs."""

import os
import shlex
import subprocess
import sys
from functools import cached_property
from pathlib import Path

from roles.decide.decisions.request import ROOT, RefusalError, Request

ACTIVATE = Path(sys.executable).with_name("activate")  # exists in a virtual environment
RAFTCTL = [sys.executable, "-m", "raft_zmq.cli.ctl"]  # pip does not always install `raftctl` beside Python

_FIXED_ENVIRONMENT = {
    "PYTHONUNBUFFERED": "",  # containers often set it, and Python then reads each of Ansible's modules byte by byte
    "DOCKER_DEFAULT_PLATFORM": "",  # kind runs on the platform of the engine
    "KIND_EXPERIMENTAL_PROVIDER": "",  # the lab finds its cluster with `docker`
    "KIND_EXPERIMENTAL_DOCKER_NETWORK": "",  # and connects the registry to the default network
    "KUBERC": "off",  # the user's kuberc can make `kubectl delete` interactive
    # The user's pip settings decide where packages come from, but not how they are built or installed.
    **dict.fromkeys(("PIP_USER", "PIP_NO_DEPS", "PIP_REQUIRE_HASHES", "PIP_REQUIRE_VIRTUALENV"), "false"),
    **dict.fromkeys(("PIP_TARGET", "PIP_PREFIX", "PIP_ROOT", "PIP_PYTHON", "PIP_CONSTRAINT", "PIP_NO_BINARY"), ""),
}


class Machine:
    """Only `-e` moves a folder. A copy of an older inventory defines these names too, and would move the lab."""

    def __init__(self, request: Request) -> None:
        def folder(name: str, default: Path) -> Path:
            return Path(request.variables[name]).absolute() if name in request.given else default

        self.build_dir = folder("lab_build_dir", ROOT / "build")
        self.artifacts_dir = folder("lab_artifacts_dir", ROOT / "artifacts")
        self.tools_dir = folder("lab_tools_dir", ACTIVATE.parent if ACTIVATE.is_file() else self.build_dir / "bin")
        self.chart_dir = folder("lab_chart_dir", ROOT / "chart")
        self.local_dir = self.build_dir / "local"
        self.kind_file = self.build_dir / "kind.yaml"
        self.latest_link = self.artifacts_dir / "latest"
        self.pass_file = self.artifacts_dir / ".passed"

    @property
    def has_local_nodes(self) -> bool:
        return (self.local_dir / "cluster.yaml").exists()

    @cached_property
    def checkout(self) -> str:
        """Identifies this checkout to other users of a shared cluster."""
        return f"{self.ask('id', '-un').stdout.strip()}@{os.uname().nodename}:{ROOT}"

    def environment(self, registry_host: str = "") -> dict[str, str]:
        """What the lab's commands get in addition to the user's environment."""
        users_hosts = os.environ.get("no_proxy") or os.environ.get("NO_PROXY")
        direct_hosts = ",".join(filter(None, [users_hosts, "localhost,127.0.0.1,::1", registry_host]))
        kubeconfigs = [str(Path(file).absolute()) for file in os.environ.get("KUBECONFIG", "").split(":") if file]
        return {
            **_FIXED_ENVIRONMENT,
            "PATH": f"{self.tools_dir}:{os.environ.get('PATH', '')}",
            "KUBECONFIG": ":".join(kubeconfigs),  # not all commands run in the user's directory
            # Local nodes must run the code in this directory, as the images do, even if another copy is installed.
            "PYTHONPATH": ":".join(filter(None, [str(ROOT), os.environ.get("PYTHONPATH")])),
            # An internet proxy cannot reach the local cluster and its registry.
            "no_proxy": direct_hosts,
            "NO_PROXY": direct_hosts,
        }

    def ask(self, *command: str, text: str = "", **variables: str) -> subprocess.CompletedProcess[str]:
        """Run a command that only reads, and that may fail. `text` is its input."""
        environment = {**os.environ, **self.environment(), **variables}
        try:
            return subprocess.run(
                command, input=text, env=environment, cwd=ROOT, capture_output=True, encoding="utf-8", errors="replace"
            )
        except OSError:
            hint = "" if command[0] == "docker" else " `make tools` installs kind, helm and kubectl."
            return subprocess.CompletedProcess(command, 127, "", f"{command[0]} is not on PATH.{hint}")

    def read(self, *command: str, text: str = "") -> str:
        """The output of such a command. Raises RefusalError if it fails."""
        done = self.ask(*command, text=text)
        if done.returncode:
            raise RefusalError(done.stderr.strip() or f"`{shlex.join(command)}` exited with {done.returncode}.")
        return done.stdout

    @cached_property
    def engine(self) -> subprocess.CompletedProcess[str]:
        """Docker's response to the question for its architecture."""
        return self.ask("docker", "version", "--format", "{{.Server.Arch}}")

    @property
    def engine_error(self) -> str:
        reason = self.engine.stderr.strip() or f"exit code {self.engine.returncode}"
        return f'`docker version` failed: "{reason}"'
