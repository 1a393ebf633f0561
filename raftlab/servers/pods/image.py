"""Build the image for a server under test from its directory, and push it to the lab's registry.

If the directory contains a Dockerfile, it is used. Otherwise the image consists of Python and the directory's files,
with any Go programs cross-compiled for it.
"""

import io
import os
import shlex
import tarfile
import tempfile
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import IO, NamedTuple

import click

from raft_zmq import version
from raft_zmq.errors import RaftLabError, SettingsError
from raftlab.clusters import programs
from raftlab.clusters.kubernetes.release import lab_context
from raftlab.servers.server_yaml.command_files import split_variables
from raftlab.servers.server_yaml.server_format import ServerDescription
from raftlab.servers.server_yaml.wrapped_code import MIT_NODE, build_mit_node

NAME = "raft-zmq-own-server"  # `make destroy` removes images with this prefix
DOCKERFILE = b"FROM python:3.14-slim\nWORKDIR /server\nCOPY . .\n"
LEFT_OUT = ("artifacts", "node_modules", "__pycache__")  # besides hidden files
PLATFORM = "DOCKER_DEFAULT_PLATFORM"
BUILDER = {
    "BUILDX_BUILDER": "",  # another builder would not load the image into Docker
    "BUILDX_NO_DEFAULT_ATTESTATIONS": "1",  # they hold the time of the build, so each build would get another ID
}
LAB_REGISTRY_INSIDE = "localhost:5001"  # valid in every cluster of the lab


class ImageRegistry(NamedTuple):
    """A registry's address from outside and from inside the cluster."""

    address: str
    inside: str
    platform: str = ""  # of the cluster's machines, if it is not the container engine's

    @property
    def lab_image(self) -> str:
        """The image with the lab's own Python, which `make lab` and `make publish` push."""
        return f"{self.inside}/raft-zmq-client:{version.release()}"


def find_registry(context: str, address: str) -> ImageRegistry:
    """The given registry, or the lab's registry on kind. Raises SettingsError if there is neither."""
    if context and address:
        return ImageRegistry(address, address, os.environ.get(PLATFORM, ""))
    if not context or context != lab_context():
        raise SettingsError(
            "This directory has no lab on kind. Create it with `make lab`. To use another cluster, run `make "
            "publish REGISTRY=…`, and then rerun this command with --context and --registry."
        )
    container = f"{context.removeprefix('kind-')}-registry"
    port = run_tool(["docker", "inspect", '--format={{index .Config.Labels "raft-zmq.port"}}', container]).strip()
    return ImageRegistry(f"localhost:{port}", LAB_REGISTRY_INSIDE)


def provide(server: ServerDescription, home: Path, registry: ImageRegistry) -> str:
    """The server image's name inside the cluster. Builds and pushes the image unless server.yaml specifies one."""
    if server.image:
        return server.image
    click.echo("Building the server image …")
    newest = f"{registry.address}/{NAME}"
    if (home / "Dockerfile").exists() and not server.mit:  # a student's Dockerfile would not include the node
        docker_build(newest, [str(home)], registry.platform)
    else:
        with tempfile.TemporaryFile() as context:
            _write_context(server, home, context, registry.platform)
            docker_build(newest, ["-"], registry.platform, context)

    tag = id_of(newest)
    run_tool(["docker", "tag", newest, f"{newest}:{tag}"])
    run_tool(["docker", "push", "--quiet", f"{newest}:{tag}"])
    return f"{registry.inside}/{NAME}:{tag}"


def docker_build(name: str, arguments: Sequence[str], platform: str = "", context: IO[bytes] | None = None) -> None:
    """Build an image with this name. The ID that a build prints is unknown to the containerd image store."""
    command = ["docker", "build", "--quiet", f"--tag={name}", *arguments]
    run_tool(command, environment=BUILDER | {PLATFORM: platform}, stdin=context)


def id_of(name: str) -> str:
    """The short ID of the image with this name and the tag `latest`; "" if there is none."""
    return run_tool(["docker", "image", "ls", "--quiet", f"{name}:latest"]).strip()


def _write_context(server: ServerDescription, home: Path, file: IO[bytes], platform: str = "") -> None:
    """Write a build context with the directory's files, its compiled Go programs, and a Dockerfile."""
    with (
        tempfile.TemporaryDirectory() as folder,
        tarfile.open(fileobj=file, mode="w", format=tarfile.GNU_FORMAT) as archive,
    ):
        for path in home.iterdir():
            if not path.name.startswith(".") and path.name not in LEFT_OUT:
                archive.add(path, path.name)
        for program in _compile(server, home, Path(folder), platform):
            archive.add(program, program.relative_to(folder))  # replaces any binary built for the host
        dockerfile = tarfile.TarInfo("Dockerfile")
        dockerfile.size = len(DOCKERFILE)
        archive.addfile(dockerfile, io.BytesIO(DOCKERFILE))
    file.seek(0)


def _compile(server: ServerDescription, home: Path, folder: Path, platform: str) -> Iterator[Path]:
    """Compile the server and client programs that are written in Go."""
    commands = [server.node, *([server.client] if isinstance(server.client, str) else [])]
    programs = {split_variables(shlex.split(command))[1][0].removeprefix("./") for command in commands}
    if server.mit:
        programs.discard(MIT_NODE)
        yield build_mit_node(home / server.mit, folder, os.environ | go_target(platform))
    for name in sorted(programs):
        if source := _go_source(name, home):
            run_tool(["go", "build", "-o", str(folder / name), source], home, go_target(platform))
            yield folder / name


def go_target(platform: str) -> dict[str, str]:
    """The environment variables that make Go cross-compile for the image."""
    architecture = platform.removeprefix("linux/").partition("/")[0]
    architecture = architecture or run_tool(["docker", "version", "--format={{.Server.Arch}}"]).strip()
    return {"CGO_ENABLED": "0", "GOOS": "linux", "GOARCH": architecture}


def _go_source(name: str, home: Path) -> str:
    """The `go build` target for this program: the package or file with the same name; "" if there is none."""
    if (home / "go.mod").exists():
        listed = run_tool(["go", "list", "-f", '{{if eq .Name "main"}}{{.ImportPath}}{{end}}', "./..."], home)
        packages = listed.split()
        if found := next((package for package in packages if package.rpartition("/")[2] == Path(name).name), ""):
            return found
    return f"{name}.go" if (home / f"{name}.go").exists() else ""


def run_tool(
    command: Sequence[str],
    folder: Path | None = None,
    environment: dict[str, str] | None = None,
    stdin: IO[bytes] | None = None,
) -> str:
    """Run a command and return its output. On failure, raises RaftLabError with the end of its log.

    The error may become part of a report, so it leaves out the arguments, such as a build argument with a token.
    """
    done = programs.run(command, cwd=folder, env=os.environ | (environment or {}), stdin=stdin)
    if done.returncode:
        said = programs.end_of_build_log((done.stderr or done.stdout).splitlines())
        raise RaftLabError(f"`{shlex.join(command[:2])}` failed:\n{said}")
    return done.stdout
