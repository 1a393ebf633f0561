"""Which keys a release gets when restore.yml recreates it.

Saved keys may have been revoked or retired since, and new ones lock out the clients. The user must choose, unless both
the cluster secret and the chart's record have survived.
"""

import base64
import json
import secrets
from typing import Any, Literal

from raft_zmq.keys.key_folder import SECRET_FILE
from raftlab.remote.kubernetes.release import Release

Document = dict[str, Any]
Choice = Literal["", "new", "saved"]


class UnclearKeysError(Exception):
    """The user has to choose. Nothing has been changed."""


def restore_keys(release: Release, saved: Document | None, choice: Choice) -> str:
    """Keep or write the release's Secret, and say which. Raises UnclearKeysError."""
    kept = _kept_secrets(release)
    secret = saved or kept.get("secret")
    if secret is None:
        return "No Secret was saved or has survived, so the clients need new keys."

    name = secret["metadata"]["name"]
    has_survived = _has_keys(release, name)
    if choice == "new":
        _write(release, secret | {"data": {SECRET_FILE: base64.b64encode(secrets.token_hex(32).encode()).decode()}})
        return f"Wrote new keys to the Secret {name}. Give every client a new configuration."
    if not choice and not (has_survived and "record" in kept):
        raise UnclearKeysError
    if has_survived:
        return f"The Secret {name} exists and stays as it is."

    _write(release, secret)
    return f"Wrote the saved keys to the Secret {name}. Repeat any later rotation or revocation."


def _kept_secrets(release: Release) -> dict[str, Document]:
    """The chart's Secrets that have content, by the end of their names, and without what the API server added."""
    selector = f"--selector=app.kubernetes.io/instance={release.name},app.kubernetes.io/component=server"
    found = json.loads(release.kubectl("get", "secrets", selector, "--output=json"))["items"]
    names = [secret["metadata"]["name"] for secret in found if secret.get("data")]
    return {name.rpartition("-")[2]: {"metadata": {"name": name}} for name in names}


def _has_keys(release: Release, name: str) -> bool:
    found = release.kubectl("get", "secret", name, "--ignore-not-found", "--output=json")
    return SECRET_FILE in json.loads(found or "{}").get("data", {})


def _write(release: Release, secret: Document) -> None:
    """With its own field manager, the content stays out of what a later `kubectl apply` would remove."""
    release.capture("create", "namespace", release.namespace)  # if it is still missing, the next command says so
    apply = ("apply", "--server-side", "--field-manager=restore", "--force-conflicts", "--filename=-")
    release.kubectl(*apply, text=json.dumps({"apiVersion": "v1", "kind": "Secret", **secret}))
