"""A release's values and Secret, which backup.yml saves beside a backup, and with which restore.yml recreates it.

The files have the names and contents that the manual's commands give them, so either way can restore the other's.
"""

import itertools
import json
import re
from pathlib import Path
from typing import Any, get_args

import click
import yaml

from raft_zmq.cli.backup_files import MODE
from raft_zmq.client import command_line
from raft_zmq.errors import RaftLabError, SettingsError
from raft_zmq.own_files import replacing, sync_name
from raftlab.base import portable_yaml
from raftlab.clusters import programs
from raftlab.clusters.backups.restored_keys import Choice, UnclearKeysError, restore_keys
from raftlab.clusters.kubernetes import helm
from raftlab.clusters.kubernetes.pods import find_nodes
from raftlab.clusters.kubernetes.release import Release, release_name_option, release_options

Document = dict[str, Any]

_HEADER = "# From the release {name} in namespace {namespace}\n"
_ANY_HEADER = re.compile(_HEADER.format(name=r"(\S+)", namespace=r"(\S+)"))
_OUR_CHART = re.compile(r"raft-\d")
_INSTANCE = "app.kubernetes.io/instance"
# Not the chart's version, which no upgrade would update.
_STABLE_LABELS = (_INSTANCE, "app.kubernetes.io/component", "app.kubernetes.io/managed-by")
# No retry would help: the user's role may not read Secrets, Helm did not install the release, or it has a parent chart.
_EXCUSED = re.compile("is forbidden|release: not found|They are for the chart")
_NOT_IGNORED = 1  # exit code of `git check-ignore`


def save(release: Release, backup: Path) -> list[str]:
    """Write the files, and describe the result. Raises RaftLabError if one is missing without an excuse."""
    secret_file = _beside(backup, "secret")
    said = _set_aside(secret_file) if _exported_metadata(secret_file) else []  # from an earlier backup by hand

    files = [_beside(backup, "values"), secret_file]
    if others := [file for file in files if file.exists() and not _origin(file)]:
        # Beside a saved file, a restore would take the user's for part of the backup.
        moved = [line for file in files if file not in others for line in _set_aside(file)]
        lacks = f"The backup lacks the release's values and Secret, because it did not write the existing {others[0]}."
        raise RaftLabError("\n".join([f"{lacks} Repeat it with another name.", *said, *moved]))

    has_failed = False
    for kind, read in (("values", _read_values), ("secret", _read_secret)):
        file = _beside(backup, kind)
        try:
            said += _replace(file, read(release), release)
        except (RaftLabError, OSError) as error:
            said.append(f"The backup lacks the release's {kind}, which a restore needs for the old clients: {error}")
            said += _set_aside(file)
            has_failed |= not _EXCUSED.search(str(error))

    if has_failed:
        raise RaftLabError("\n".join(said))
    return said


def _beside(backup: Path, kind: str) -> Path:
    return backup.with_name(f"{backup.name}.{kind}.yaml")


def _origin(file: Path) -> tuple[str, ...]:
    """The release and namespace in the header that `save` writes; () if there is none, or no readable file."""
    try:
        header = _ANY_HEADER.match(file.read_text(encoding="utf-8", errors="replace"))
    except OSError:
        return ()
    return header.groups() if header else ()


def _exported_metadata(file: Path) -> Document:
    """The metadata of a cluster secret that `kubectl get` has written, as in the manual; {} for any other file.

    A user's own manifest has neither a UID nor the chart's label. It is no part of a backup, so `save` leaves it alone
    and `put_back` ignores it.
    """
    try:
        secret = _load(file)
        metadata: Document = secret["metadata"]
        is_exported = ("uid" in metadata or _is_from_our_chart(metadata)) and "cluster.secret" in secret["data"]
    except SettingsError, OSError, KeyError, TypeError, AttributeError:
        return {}
    return metadata if is_exported else {}


def _is_from_our_chart(metadata: Document) -> bool:
    return bool(_OUR_CHART.match(metadata.get("labels", {}).get("helm.sh/chart", "")))


def _read_values(release: Release) -> Document:
    """The user's values in the last revision that worked, with the number of pods that `kubectl scale` may have set."""
    revisions = _helm(release, "history")
    last = max(revisions, key=lambda revision: (revision["status"] == "deployed", revision["revision"]))
    if not _OUR_CHART.match(last["chart"]):
        raise RaftLabError(f"They are for the chart {last['chart']}. Save them with `helm get values`.")

    values = _helm(release, "get", "values", f"--revision={last['revision']}") or {}
    values.pop("upgradeWithout", None)  # it would turn off a guard of the new release
    return {**values, "replicas": find_nodes(release)["spec"]["replicas"]}


def _helm(release: Release, *arguments: str) -> Any:
    output, error = programs.capture(helm.command(release, *arguments, release.name, "--output=json"))
    if error:
        raise RaftLabError(error)
    return json.loads(output)


def _read_secret(release: Release) -> Document | None:
    """The Secret that the nodes mount, which may be the user's own; None if they use no keys."""
    volumes = find_nodes(release)["spec"]["template"]["spec"].get("volumes", [])
    config: Document = next((volume for volume in volumes if volume["name"] == "config"), {})

    for source in config.get("projected", {}).get("sources", []):
        if "secret" in source and not source["secret"].get("optional"):  # the record is optional
            found = release.kubectl("get", "secret", source["secret"]["name"], "--output=json")
            return _for_a_new_release(json.loads(found), release)
    return None


def _for_a_new_release(secret: Document, release: Release) -> Document:
    """Drop what ties a Secret to its old cluster, and give the chart's own one the metadata of secret.yaml."""
    metadata = {"name": secret["metadata"]["name"], "namespace": release.namespace}
    labels = secret["metadata"].get("labels", {})

    if labels.get(_INSTANCE) == release.name:
        metadata["labels"] = {name: labels[name] for name in _STABLE_LABELS if name in labels}
        metadata["annotations"] = {
            "meta.helm.sh/release-name": release.name,
            "meta.helm.sh/release-namespace": release.namespace,
            "helm.sh/resource-policy": "keep",
            "argocd.argoproj.io/sync-options": "Prune=false,Delete=false",
        }
    return {"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": secret.get("data", {})}


def _replace(file: Path, content: Document | None, release: Release) -> list[str]:
    if content is None:
        return _set_aside(file)

    header = _HEADER.format(name=release.name, namespace=release.namespace)
    with replacing(file, MODE) as new:
        new.write_text(header + portable_yaml.dump(content), encoding="utf-8")

    return [f"Saved {file}, which only you can read.{_git_warning(file)}"]


def _set_aside(file: Path) -> list[str]:
    """Rename the file of an earlier backup with this name. It may hold retired keys, or the only copy of valid ones."""
    if not file.is_file():
        return []

    prefixes = itertools.chain(["earlier"], (f"earlier-{number}" for number in itertools.count(2)))
    names = (file.with_name(f"{prefix}.{file.name}") for prefix in prefixes)
    earlier = file.replace(next(name for name in names if not name.exists()))
    sync_name(earlier)
    return [f"Moved the file of an earlier backup to {earlier}.{_git_warning(earlier)}"]


def _git_warning(file: Path) -> str:
    try:
        checked = programs.run(["git", "check-ignore", "--", file.name], cwd=file.parent)
    except SettingsError:  # git is not installed
        return ""
    return " Git does not ignore it, so add it to .gitignore." if checked.returncode == _NOT_IGNORED else ""


def put_back(release: Release, backup: Path, keys: Choice = "", existing_secret: str = "") -> Document:
    """Provide the release's Secret. Returns the `values_file` to install with, or "", and a `message`.

    `existing_secret` is the one that this run's values name. Raises UnclearKeysError.
    """
    values_file, secret_file = _beside(backup, "values"), _beside(backup, "secret")
    files = [file for file in (values_file, secret_file) if file.exists()]
    said = []

    if files and not _is_from(release, values_file, secret_file):
        files = []
        unused = f"The files beside the backup do not name the release {release.name} in namespace {release.namespace}"
        said.append(f"{unused}, or are incomplete, so their values and keys are not used.")

    if values_file in files:
        node_settings = _load(values_file).get("raft") or {}
        caution = ", which allow fault injection" if node_settings.get("fault_injection") else ""
        said.append(f"The release gets the values in {values_file}{caution}.")

    saved = _saved_secret(release, secret_file) if secret_file in files else None
    if existing_secret and not (saved and saved["metadata"]["name"] == existing_secret):
        said.append(f"The release uses the keys in your Secret {existing_secret}.")
    else:
        said.append(restore_keys(release, saved, keys))
    return {"values_file": str(values_file.absolute()) if values_file in files else "", "message": " ".join(said)}


def _is_from(release: Release, values_file: Path, secret_file: Path) -> bool:
    """Whether the files are this release's. The context does not count, because a lost cluster may get a new one."""
    if origin := _origin(secret_file) or _origin(values_file):
        return origin == (release.name, release.namespace)

    if secret_file.exists():
        _load(secret_file)  # a damaged file may be this release's, and no later restore would replace new keys

    # Saved with kubectl. Only the chart's own Secret names its release.
    metadata = _exported_metadata(secret_file)
    name = metadata["labels"].get(_INSTANCE) if _is_from_our_chart(metadata) else release.name
    return (name, metadata.get("namespace")) == (release.name, release.namespace)


def _load(file: Path) -> Document:
    try:
        content = yaml.safe_load(file.read_bytes()) or {}
    except yaml.YAMLError:  # its message would quote the line, which may hold a secret
        content = None

    if not isinstance(content, dict):
        raise SettingsError(f"{file} is not a mapping in YAML. Correct it, or move it away to restore without it.")
    return content


def _saved_secret(release: Release, file: Path) -> Document:
    saved = _load(file)
    if "name" not in saved.get("metadata", {}) or "cluster.secret" not in saved.get("data", {}):
        raise SettingsError(f"{file} has no Secret with a cluster.secret. Move it away to restore with new keys.")
    return _for_a_new_release(saved, release)


@click.command()
@click.argument("action", type=click.Choice(["save", "put-back"]))
@click.argument("backup", type=click.Path(path_type=Path))
@click.option("--keys", type=click.Choice(get_args(Choice)), default="")
@click.option("--existing-secret", default="")
@release_options
@release_name_option
def release_files(
    action: str, backup: Path, keys: Choice, existing_secret: str, context: str, namespace: str, release: str
) -> None:
    """Save the files beside BACKUP, or put them back and print the result as JSON, which is {} if --keys is needed."""
    selected = Release(context, namespace, release)
    try:
        if action == "save":
            click.echo("\n".join(save(selected, backup)))
        else:
            click.echo(json.dumps(put_back(selected, backup, keys, existing_secret)))
    except UnclearKeysError:
        click.echo("{}")
    except OSError as error:
        raise SettingsError(f"Cannot use {error.filename}: {error.strerror}. Fix that, or move it away.") from None


if __name__ == "__main__":
    command_line.run(release_files, "backup")
