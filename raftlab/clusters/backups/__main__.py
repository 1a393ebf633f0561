"""The program that the playbooks run before they delete data. It fails if they must not."""

import os
import shlex
import sys
import tarfile
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import click

from raft_zmq.client import command_line
from raft_zmq.errors import RaftLabError, SettingsError
from raft_zmq.local import cluster
from raft_zmq.own_files import make_directory
from raftlab.clusters.backups import online, selection, volumes
from raftlab.clusters.kubernetes.objects import Object, name_of
from raftlab.clusters.kubernetes.pods import name_of_release
from raftlab.clusters.kubernetes.release import Release, release_name_option, release_options


@dataclass
class Saver:
    """Saves the nodes' data before it is deleted, with one method for each platform.

    Each method raises RaftLabError if data that may be needed was not saved.
    """

    prefix: Path  # of the new files
    restore_command: str
    timeout_s: float

    def local(self, directory: Path) -> None:
        if not any(directory.iterdir()):
            return

        raftctl = [sys.executable, "-m", "raft_zmq.cli.ctl", f"--config={directory / 'client.yaml'}"]
        with suppress(RaftLabError):
            file = Path(f"{self.prefix}-local.backup")
            self._announce(online.back_up(online.OnlineNodes([raftctl], self.timeout_s), file), file)
            return

        file = Path(f"{self.prefix}-local{volumes.SUFFIX}")
        _copy_local_files(directory, file)
        self._announce("Saved a copy of the nodes' files.", file)

    def kind(self, name: str, scope: Release) -> None:
        states = volumes.node_states(name)
        objects = self._objects_on_kind(scope, states)

        settled: set[str] = set()
        for statefulset in selection.needed_releases(objects):
            with suppress(RaftLabError):
                file = self._backup_file(statefulset)
                self._announce(online.back_up(self._pods(scope, statefulset), file), file)
                settled |= selection.volumes_of(statefulset, objects)

        if not scope.namespace:  # the cluster also takes the volumes that have no claim with it
            settled |= self._copy(states, lambda volume: volume not in settled)
        elif claimed := selection.claims_by_volume(objects).keys() - settled:
            settled |= self._copy(states, lambda volume: volume in claimed)
        _check_the_rest(objects, settled)

    def _objects_on_kind(self, scope: Release, states: dict[str, str]) -> list[Object]:
        """List the releases and claims; none if the whole cluster goes, and it does not respond."""
        if scope.namespace:
            return selection.read_objects(scope, self.timeout_s)
        if set(states.values()) == {"running"}:
            with suppress(RaftLabError):
                return selection.read_objects(scope, self.timeout_s)

        click.echo("The cluster does not respond, so any volumes of another storage class than kind's are not saved.")
        return []

    def kubernetes(self, scope: Release) -> None:
        objects = selection.read_objects(scope, self.timeout_s)
        settled: set[str] = set()
        for statefulset in selection.needed_releases(objects):
            nodes, file = self._pods(scope, statefulset), self._backup_file(statefulset)
            its_volumes = selection.volumes_of(statefulset, objects)
            try:
                if not online.are_empty(nodes, len(its_volumes)):
                    self._announce(online.back_up_any_node(nodes, file), file)
            except RaftLabError as error:
                raise RaftLabError(f"No backup of {_full_name(statefulset)} could be saved. {error}") from None
            settled |= its_volumes
        _check_the_rest(objects, settled)

    def _pods(self, scope: Release, statefulset: Object) -> online.OnlineNodes:
        release = Release(scope.context, statefulset["metadata"]["namespace"])
        pods = [f"{name_of(statefulset)}-{number}" for number in range(statefulset["spec"]["replicas"])]
        return online.OnlineNodes.in_pods(release, pods, self.timeout_s)

    def _backup_file(self, statefulset: Object) -> Path:
        stem = f"{self.prefix}-{statefulset['metadata']['namespace']}.{name_of_release(statefulset)}"
        file = Path(f"{stem}.backup")  # exists if a parent chart has included ours twice
        return Path(f"{stem}.{name_of(statefulset)}.backup") if file.exists() else file

    def _copy(self, states: dict[str, str], is_needed: Callable[[str], bool]) -> set[str]:
        """Copy the needed volumes of a kind cluster, print where the copies are, and return the volumes' names."""
        copies = volumes.copy_volumes(states, is_needed, self.prefix)
        for copy in copies:
            saved = f"Saved a copy of {', '.join(sorted(copy.claims.values()))}."
            if copy.has_node_data:
                self._announce(saved, copy.file)
            else:
                click.echo(f"{saved} To unpack it: tar -xf {shlex.quote(os.path.relpath(copy.file))}")
        return {volume for copy in copies for volume in copy.claims}

    def _announce(self, saved: str, file: Path) -> None:
        setting = f"backup={shlex.quote(os.path.relpath(file))}"  # Ansible splits it again after the shell has
        click.echo(f"{saved} To restore it: {self.restore_command} -e {shlex.quote(setting)}")


def _copy_local_files(directory: Path, file: Path) -> None:
    """Stop the nodes, so that their files are consistent, and archive them."""
    stopped = []
    try:
        with volumes.new_archive(file) as archive:
            with suppress(SettingsError):  # without cluster.yaml, the nodes' files are still worth a copy
                stopped = cluster.down(directory)
            archive.add(directory.resolve(), directory.name)
    except OSError, tarfile.TarError:
        if stopped:
            start = shlex.join(["raftctl", "local", "up", "--dir", str(directory)])
            click.echo(f"The nodes were stopped for a copy, and keep their data. `{start}` starts them.", err=True)
        raise


def _check_the_rest(objects: list[Object], settled: set[str]) -> None:
    """Name the volumes whose files are out of reach. Raises RaftLabError if they may have a node's data."""
    rest = [claim for volume, claim in selection.claims_by_volume(objects).items() if volume not in settled]
    if of_nodes := [_full_name(claim) for claim in rest if selection.may_be_of_a_node(claim)]:
        raise RaftLabError(
            f"The lab cannot copy the volumes {', '.join(of_nodes)}, and no running release provides a backup of them. "
            "Install their release again, or delete them with `kubectl delete pvc`."
        )
    if rest:
        click.echo(f"Not saved, because the lab cannot copy these volumes: {', '.join(map(_full_name, rest))}.")


def _full_name(found: Object) -> str:
    return f"{found['metadata']['namespace']}/{name_of(found)}"


@click.command()
@click.argument("prefix", type=click.Path(path_type=Path))
@click.option("--dir", "directory", default="", help="Directory of local nodes.")
@click.option("--kind", default="", help="Name of the kind cluster behind the context.")
@release_options
@release_name_option
@click.option("--restore-command", required=True, help="Command to suggest, without the file.")
@click.option("--timeout-s", type=float, required=True, help="Timeout of each request.")
def last_backup(directory: str, kind: str, context: str, namespace: str, release: str, **options: Any) -> None:
    """Save data in files whose paths start with PREFIX. An empty namespace or release means all."""
    saver, scope = Saver(**options), Release(context, namespace, release)
    try:
        make_directory(saver.prefix.parent)
        if directory:
            saver.local(Path(directory))
        elif kind:
            saver.kind(kind, scope)
        else:
            saver.kubernetes(scope)
    except (OSError, tarfile.TarError) as error:
        raise RaftLabError(f"Cannot save the data in {saver.prefix.parent}: {error}.") from None


if __name__ == "__main__":
    command_line.run(last_backup, "backup")
