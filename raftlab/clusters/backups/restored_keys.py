"""Which keys a release gets when restore.yml recreates it.

Saved keys may have been revoked or retired since, and new ones lock out the clients. The user must choose, unless both
the cluster secret and the chart's record have survived.
"""

import base64
import json
import secrets
from typing import Any, Literal

from raft_zmq.errors import SettingsError
from raft_zmq.keys.key_folder import SECRET_FILE
from raftlab.clusters.kubernetes.release import Release

Document = dict[str, Any]
Choice = Literal["", "new", "saved"]


class UnclearKeysError(Exception):
    """The user has to choose. Nothing has been changed."""


def restore_keys(release: Release, saved: Document | None, choice: Choice) -> str:
    """Keep or write the release's Secret, and say which. Raises UnclearKeysError and SettingsError."""
    own_name, has_record = _survivors(release)
    secret = saved or {"metadata": {"name": own_name}}
    name = secret["metadata"]["name"]
    if not name:
        return "No Secret was saved or has survived, so the clients need new keys."

    if choice == "new":
        _write(release, secret | {"data": {SECRET_FILE: base64.b64encode(secrets.token_hex(32).encode()).decode()}})
        return f"Wrote new keys to the Secret {name}. Give every client a new configuration."

    present = _present_keys(release, name)
    if not choice and not (present and has_record):
        raise UnclearKeysError
    if present:
        return _keep(name, choice, differs=bool(saved) and present != secret["data"][SECRET_FILE])
    if not saved:
        raise SettingsError("No Secret of this release was saved beside the backup. Choose restore_keys=new.")

    _write(release, saved)
    return f"Wrote the saved keys to the Secret {name}. Repeat any later rotation or revocation."


def _keep(name: str, choice: Choice, *, differs: bool) -> str:
    if differs and choice == "saved":
        raise SettingsError(
            f"The Secret {name} has other keys than the saved ones, which may have been retired. To use the saved ones "
            "anyway, delete that Secret. To keep it, move the saved one away from the backup."
        )
    return f"The Secret {name} exists and stays as it is{', with other keys than the saved ones' if differs else ''}."


def _survivors(release: Release) -> tuple[str, bool]:
    """The name of the chart's Secret, if anything shows that it had keys, and whether the Jobs' record is there."""
    selector = f"--selector=app.kubernetes.io/instance={release.name},app.kubernetes.io/component=server"
    found = json.loads(release.kubectl("get", "secrets", selector, "--output=json"))["items"]
    content = {key: secret["metadata"]["name"] for secret in found for key in secret.get("data", {})}

    if record := content.get("has-keys"):
        return f"{record.removesuffix('-record')}-secret", True
    return content.get(SECRET_FILE, ""), False


def _present_keys(release: Release, name: str) -> str:
    found = release.kubectl("get", "secret", name, "--ignore-not-found", "--output=json")
    return str(json.loads(found or "{}").get("data", {}).get(SECRET_FILE, ""))


def _write(release: Release, secret: Document) -> None:
    """With its own field manager, the content stays out of what a later `kubectl apply` would remove."""
    release.capture("create", "namespace", release.namespace)  # if it is still missing, the next command says so
    apply = ("apply", "--server-side", "--field-manager=restore", "--force-conflicts", "--filename=-")
    release.kubectl(*apply, text=json.dumps({"apiVersion": "v1", "kind": "Secret", **secret}))
