"""Populate the Secret named in the argument with a random cluster secret, unless it has one. Runs in a pod."""

import json
import os
import secrets
import ssl
import sys
import urllib.request
from pathlib import Path

account = Path("/var/run/secrets/kubernetes.io/serviceaccount")
host, port = os.environ["KUBERNETES_SERVICE_HOST"], os.environ["KUBERNETES_SERVICE_PORT"]
server = f"[{host}]:{port}" if ":" in host else f"{host}:{port}"
namespace, token = ((account / name).read_text(encoding="ascii") for name in ("namespace", "token"))
url = f"https://{server}/api/v1/namespaces/{namespace}/secrets/{sys.argv[1]}"
headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/merge-patch+json"}
tls = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=account / "ca.crt"))
api = urllib.request.build_opener(urllib.request.ProxyHandler({}), tls)

secret = json.load(api.open(urllib.request.Request(url, headers=headers), timeout=30))
if secret.get("data", {}).get("cluster.secret"):
    print(f"{sys.argv[1]} already has a cluster secret.")
else:
    # With resourceVersion, the API server rejects the patch if another pod has filled the Secret in the meantime.
    patch = {
        "metadata": {"resourceVersion": secret["metadata"]["resourceVersion"]},
        "stringData": {"cluster.secret": secrets.token_hex(32)},
    }
    api.open(urllib.request.Request(url, json.dumps(patch).encode(), headers, method="PATCH"), timeout=30)
    print(f"Generated the cluster secret in {sys.argv[1]}.")
