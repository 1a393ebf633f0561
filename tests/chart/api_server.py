"""A small Kubernetes API server, so that Helm's `lookup` finds existing resources."""

import contextlib
import json
import threading
from collections.abc import Collection, Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

KINDS = {
    "/api/v1": ["ConfigMap", "PersistentVolumeClaim", "Pod", "ResourceQuota", "Secret", "ServiceAccount", "Service"],
    "/apis/apps/v1": ["StatefulSet"],
    "/apis/batch/v1": ["CronJob", "Job"],
    "/apis/monitoring.coreos.com/v1": ["PrometheusRule", "ServiceMonitor"],
    "/apis/networking.k8s.io/v1": ["NetworkPolicy"],
    "/apis/policy/v1": ["PodDisruptionBudget"],
    "/apis/rbac.authorization.k8s.io/v1": ["Role", "RoleBinding"],
}
KUBERNETES_VERSION = "1.34.4"
READING = ("--is-upgrade", "--dry-run=server", "--disable-openapi-validation")  # options of `helm template`
NOT_FOUND = {"kind": "Status", "apiVersion": "v1", "status": "Failure", "reason": "NotFound", "code": 404}
FORBIDDEN = NOT_FOUND | {"reason": "Forbidden", "code": 403}


def plural(kind: str) -> str:
    return kind.lower().replace("policy", "policie") + "s"


def respond(path: str, objects: list[dict[str, Any]]) -> dict[str, Any]:
    """Return the server's version, its kinds, a list of objects, or one object."""
    if path == "/version":
        return {"major": "1", "minor": KUBERNETES_VERSION.split(".")[1], "gitVersion": f"v{KUBERNETES_VERSION}"}
    if path == "/api":
        return {"kind": "APIVersions", "versions": ["v1"]}
    if path == "/apis":
        groups = [root.split("/")[2] for root in KINDS if root.startswith("/apis/")]
        versions = {group: [{"groupVersion": f"{group}/v1", "version": "v1"}] for group in groups}
        return {"kind": "APIGroupList", "groups": [{"name": group, "versions": versions[group]} for group in groups]}
    if path in KINDS:
        resources = [{"name": plural(kind), "kind": kind, "namespaced": True, "verbs": ["get"]} for kind in KINDS[path]]
        return {"kind": "APIResourceList", "groupVersion": path.split("/", 2)[2], "resources": resources}
    namespace, kinds, *name = path.partition("/namespaces/")[2].split("/")
    items = [o for o in objects if (o["metadata"]["namespace"], plural(o["kind"])) == (namespace, kinds)]
    if not name:
        return {"kind": "List", "apiVersion": "v1", "items": items}
    return next((item for item in items if item["metadata"]["name"] == name[0]), NOT_FOUND)


@contextlib.contextmanager
def serving(objects: list[dict[str, Any]], forbidden: Collection[str] = ()) -> Iterator[str]:
    """Serve these objects during a `with` block, and return the server's address. `forbidden` has plurals."""

    class Handler(BaseHTTPRequestHandler):
        # One rendering makes about 90 requests. They share a connection, and each response is a single packet.
        protocol_version = "HTTP/1.1"
        wbufsize = -1
        disable_nagle_algorithm = True

        def do_GET(self) -> None:
            path = self.path.partition("?")[0]
            response = FORBIDDEN if path.rpartition("/")[2] in forbidden else respond(path, objects)
            body = json.dumps(response).encode()

            self.send_response_only(response.get("code", 200))
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01}).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()
