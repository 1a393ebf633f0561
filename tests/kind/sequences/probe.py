"""Read the test's markers with each client configuration on standard input. Runs in a pod."""

import json
import sys
from concurrent.futures import ThreadPoolExecutor

import yaml

from raft_zmq import NotDoneError, RaftClient, RejectedError


def read_markers(configuration: str) -> list[str] | None:
    with RaftClient(yaml.safe_load(configuration)) as client:
        try:
            return [key.decode() for key, _ in client.scan(b"marker-")]
        except NotDoneError, RejectedError:  # a retired key, or a revoked one
            return None


if __name__ == "__main__":
    configurations = json.load(sys.stdin)
    with ThreadPoolExecutor(len(configurations)) as pool:  # each retired key waits for the timeout
        results = pool.map(read_markers, configurations.values())
    print(json.dumps(dict(zip(configurations, results, strict=True))))
