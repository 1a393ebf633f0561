"""Pods as Kubernetes lists them."""

import json
from unittest.mock import MagicMock

from raftlab.foreign.description.server_format import RunningServer

SERVER = RunningServer(pods="app=kv", client="client", port=80, manifests=("kv.yaml",))


def pod(name, uid="", owner=("StatefulSet", "kv"), ready=True, terminating=False, **container):
    metadata = {
        "name": name,
        "uid": uid or name,
        "labels": {"app": "kv"},
        "ownerReferences": [{"kind": owner[0], "name": owner[1]}] if owner else [],
        **({"deletionTimestamp": "2030-01-01T00:00:00Z"} if terminating else {}),
    }
    status = {"podIP": f"ip-of-{uid or name}", "conditions": [{"type": "Ready", "status": str(ready)}]}
    return {"metadata": metadata, "spec": {"containers": [{"name": "kv", **container}]}, "status": status}


def pod_of_deployment(name, **options):
    """`name` has the form DEPLOYMENT-HASH-SUFFIX."""
    replica_set = name.rpartition("-")[0]
    found = pod(name, owner=("ReplicaSet", replica_set), **options)
    found["metadata"]["labels"]["pod-template-hash"] = replica_set.rpartition("-")[2]
    return found


def release_with(*listings):
    """Each `kubectl get` returns the next listing, and then the last one again."""
    waiting = list(listings)

    def kubectl(verb, *_):
        if verb != "get":
            return ""
        return json.dumps({"items": waiting.pop(0) if waiting[1:] else waiting[0]})

    return MagicMock(proxy=None, **{"kubectl.side_effect": kubectl})
