"""The program of the chart's two Jobs. It does what may happen only once, unless the record says that it has happened.

The record is a Secret that no manifest contains, so no rollback can rewind it. Each key is a fact that stays true:

    bootstrapped   a cluster has run here, so no Job starts another
    has-keys       clients may hold keys, so no Job generates others
    revoked.NAME   the nodes refuse this client

Arguments: `keygen` or `init`, and the JSON of raft.recordWishes in _record.tpl.
"""

import base64
import json
import os
import secrets
import ssl
import subprocess
import sys
import time
import urllib.error
import urllib.request
from collections.abc import Iterable
from http import HTTPStatus
from pathlib import Path
from typing import Any

ACCOUNT = Path("/var/run/secrets/kubernetes.io/serviceaccount")
KEY = "cluster.secret"
MOUNTED_KEY = Path("/etc/raft", KEY)
INSTANCE = "app.kubernetes.io/instance"
POLL_S = 2

Object = dict[str, Any]


class Secrets:
    """The Secrets of this pod's namespace."""

    def __init__(self) -> None:
        host, port = os.environ["KUBERNETES_SERVICE_HOST"], os.environ["KUBERNETES_SERVICE_PORT"]
        server = f"[{host}]:{port}" if ":" in host else f"{host}:{port}"
        self._url = f"https://{server}/api/v1/namespaces/{(ACCOUNT / 'namespace').read_text('ascii')}/secrets"

        tls = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=ACCOUNT / "ca.crt"))
        self._api = urllib.request.build_opener(urllib.request.ProxyHandler({}), tls)

    def read(self, name: str) -> Object:
        """Return the Secret, or {} if there is none."""
        try:
            return self._request("GET", name)
        except urllib.error.HTTPError as error:
            if error.code != HTTPStatus.NOT_FOUND:
                raise
            return {}

    def add(self, name: str, texts: dict[str, str], metadata: Object) -> None:
        """Add these keys, and create the Secret if needed.

        Only with server-side apply can a Role limit `create` to a name. As a new field manager, a request removes
        nothing, and fails if another has meanwhile given a key a different value.
        """
        data = {key: base64.b64encode(text.encode()).decode() for key, text in texts.items()}
        metadata = _without_empty_maps({"name": name, **metadata})
        secret = _without_empty_maps({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": data})
        self._request("PATCH", f"{name}?fieldManager=raft-{secrets.token_hex(4)}", json.dumps(secret).encode())

    def _request(self, method: str, path: str, body: bytes | None = None) -> Object:
        token = (ACCOUNT / "token").read_text("ascii")  # it changes while a Job waits
        headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/apply-patch+yaml"}
        request = urllib.request.Request(f"{self._url}/{path}", body, headers, method=method)  # noqa: S310  # https
        found: Object = json.load(self._api.open(request, timeout=30))
        return found


def _without_empty_maps(fields: Object) -> Object:
    """An applied empty map would conflict with every later key in it."""
    return {name: value for name, value in fields.items() if value}


def record(api: Secrets, wishes: Object, facts: Iterable[str] = ()) -> set[str]:
    """Add these facts and those of the revision to the record, and return all that it has."""
    found = api.read(wishes["record"])
    if found and _release_of(found) != wishes["metadata"]["labels"][INSTANCE]:
        sys.exit(f"The Secret {wishes['record']} belongs to another release. Choose another release name.")

    known = set(found.get("data", {}))
    new = {*facts, *wishes["facts"]} - known
    if not found and _has_earlier_keys(api, wishes):
        new.add("bootstrapped")

    if new or not found:
        api.add(wishes["record"], dict.fromkeys(new, "yes"), {} if found else wishes["metadata"])
    return known | new


def _has_earlier_keys(api: Secrets, wishes: Object) -> bool:
    """Whether the chart's Secret was filled before the record existed: by 0.12.0, or from a backup."""
    secret = api.read(wishes["secret"]) if wishes["secret"] else {}
    return _has_key(secret) and bool(_release_of(secret))


def _has_key(secret: Object) -> bool:
    return KEY in secret.get("data", {})


def _release_of(secret: Object) -> str:
    return str(secret["metadata"].get("labels", {}).get(INSTANCE, ""))


def keygen(api: Secrets, wishes: Object) -> None:
    """Generate the cluster secret, unless there is one. If there was one, wait until it is back."""
    name = wishes["secret"]
    facts, secret = record(api, wishes), api.read(name)

    if not _has_key(secret) and "has-keys" not in facts:
        api.add(name, {KEY: secrets.token_hex(32)}, _lacking(secret, wishes["metadata"]))
        print("Generated the keys.")
    elif not _has_key(secret):
        print(wishes["lostSecret"])
        while not _has_key(api.read(name)):
            time.sleep(POLL_S)

    # One that was made by hand must also go when the record is deleted by its labels, or revoked keys would work again.
    if not _release_of(secret := api.read(name)):
        api.add(name, {}, _lacking(secret, wishes["metadata"]))
    print(f"{name} has a cluster secret.")


def _lacking(secret: Object, metadata: Object) -> Object:
    """The labels and annotations that the Secret does not have yet."""
    present = secret.get("metadata", {})
    return {
        kind: {key: value for key, value in wanted.items() if key not in present.get(kind, {})}
        for kind, wanted in metadata.items()
    }


def init(api: Secrets, wishes: Object) -> None:
    """Bootstrap the cluster, unless one has run here."""
    if "bootstrapped" in record(api, wishes, ["has-keys"] if MOUNTED_KEY.exists() else []):
        record(api, wishes, _revoked_in_the_log())
        print(wishes["noBootstrap"])
    elif exit_code := subprocess.call(wishes["init"]):
        sys.exit(exit_code)
    else:
        record(api, wishes, ["bootstrapped"])


def _revoked_in_the_log() -> list[str]:
    """The nodes also know the revocations of an upgrade whose Jobs never started, for example with a wrong image."""
    printed = subprocess.run(["raftctl", "status", "--json"], stdout=subprocess.PIPE, check=False).stdout
    statuses = [node["status"] or {} for node in json.loads(printed or "[]")]
    return [f"revoked.{name}" for status in statuses for name in status.get("revoked", {}).get("recorded", [])]


if __name__ == "__main__":
    try:
        {"keygen": keygen, "init": init}[sys.argv[1]](Secrets(), json.loads(sys.argv[2]))
    except urllib.error.HTTPError as error:
        sys.exit(f"The Kubernetes API rejected a request: {error.read().decode()}")
    except urllib.error.URLError as error:
        sys.exit(f"Cannot reach the Kubernetes API: {error.reason}. Allow its port in networkPolicy.extraEgress.")
