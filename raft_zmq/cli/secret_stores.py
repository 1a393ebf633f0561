"""Where `raftctl keys rotate` reads and writes the cluster secret: a node's file, or a Kubernetes Secret."""

import base64
import json
import os
import stat
from pathlib import Path
from typing import BinaryIO

import click

from raft_zmq.errors import SettingsError, fix_access
from raft_zmq.keys import key_folder, rotation
from raft_zmq.keys.key_folder import SECRET_FILE, Secrets
from raft_zmq.own_files import replacing


class SecretFile:
    """cluster.secret in a keys directory."""

    def __init__(self, folder: Path) -> None:
        if (folder / "..data").exists():  # the kubelet updates a mounted volume by replacing this link
            raise SettingsError(
                f"{folder} is a copy of a Kubernetes Secret, and may be out of date. Pass the Secret itself: "
                "`kubectl get secret NAME -o json | kubectl exec -i POD -- raftctl keys rotate STEP --secret-json`."
            )
        self.path = folder / SECRET_FILE
        self.secrets = key_folder.read_secrets(folder)

    def write(self, secrets: Secrets) -> None:
        """Replace the file in one step. It keeps its owner and mode, because the node may run as another user."""
        if secrets == self.secrets:
            return

        try:
            file = self.path.resolve()
            before = file.stat()
            with replacing(file, 0o600) as new, new.open("w", encoding="utf-8") as stream:
                os.chown(new, before.st_uid, before.st_gid)
                new.chmod(stat.S_IMODE(before.st_mode))
                stream.write(rotation.to_text(secrets))
        except OSError as error:
            raise SettingsError(f"Cannot write {self.path}: {error.strerror}. {fix_access(error)}") from error
        click.echo(f"Changed {self.path}. Copy it to every other node now.", err=True)


class KubernetesSecret:
    """The output of `kubectl get secret -o json`. A node's pod has no API token, so kubectl also applies the change."""

    def __init__(self, stream: BinaryIO) -> None:
        try:
            secret = json.load(stream)
            self._version = secret["metadata"]["resourceVersion"]
            content = base64.b64decode(secret["data"][SECRET_FILE])
        except ValueError, KeyError, TypeError:  # their messages could quote a secret
            raise SettingsError(
                f"Standard input: expected a Secret with the key {SECRET_FILE}, found something else. Pipe "
                "`kubectl get secret NAME -o json` into `kubectl exec -i`."
            ) from None
        self.secrets = key_folder.parse_secrets(content, f"{SECRET_FILE} in the Secret")

    def write(self, secrets: Secrets) -> None:
        """Print a patch. Kubernetes rejects it if someone has changed the Secret since it was read."""
        patch: dict[str, dict[str, str]] = {"metadata": {"resourceVersion": self._version}}
        if secrets != self.secrets:
            patch["data"] = {SECRET_FILE: base64.b64encode(rotation.to_text(secrets).encode()).decode()}
        click.echo(json.dumps(patch))
