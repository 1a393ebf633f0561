"""The last phase of a run: read every written key from every node that serves reads.

The checker defines which reads are final (verdict/linearizability/final_state.py): they begin once the writes have
settled, and most nodes were asked. Every key that may have lost a write gets such reads.
"""

import time
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor

from raftlab.servers.clients.client import ServerClient
from raftlab.verdict.linearizability.final_state import CONVERGED_NS, SETTLED_NS

STALLED_S = 15.0  # a reader gives up after this long without a successful read
ERRORS_MAX = 3  # consecutive errors after which a node is assumed not to serve reads
KEYS_PER_READER, READERS_MAX = 500, 4  # per node
SETTLED_S = 2 * SETTLED_NS / 1e9  # between the reads of a key that lacks its value
AGREE_S = CONVERGED_NS / 1e9 + 2 * SETTLED_S  # the last of these reads must begin after the nodes have converged
MISSING_MAX = 20  # maximum number of keys with missing values that a reader checks on all nodes

NewClient = Callable[[str, str], ServerClient]  # takes a name and a home node


def read_everything(
    new_client: NewClient, nodes: Sequence[str], keys: Sequence[str], expected: Mapping[str, str], lag_s: float = 0.0
) -> None:
    """Read the keys from each node. Retry those that no node served, or that lack their `expected` value.

    Only the checker can judge a key without an expected value, so such a key also goes to nodes that reject reads.
    A node may take `lag_s` to catch up.
    """
    time.sleep(SETTLED_NS / 1e9)
    keys = sorted(keys, key=lambda key: key in expected)
    count = min(READERS_MAX, 1 + len(keys) // KEYS_PER_READER)
    served: set[str] = set()
    wrong: set[str] = set()

    def read_at(node: str, part: int) -> None:
        client, errors = new_client(f"reader-{node}-{part + 1}", node), 0
        for key in keys[part::count]:
            answer = client.ask(node, "get", key)
            is_useful = answer.result == "ok" or (answer.result == "fail" and key not in expected)
            errors = 0 if is_useful else errors + 1
            if errors == ERRORS_MAX:
                break
            if answer.result == "ok":
                served.add(key)
                wrong.update([key] if answer.value != expected.get(key, answer.value) else [])
        client.close()

    def read_again(number: int, rest: Sequence[str]) -> None:
        client = new_client(f"reader{number + 1}", nodes[number])
        _wait_for_agreement(client, _read_anywhere(client, rest, expected), max(AGREE_S, lag_s))
        client.close()

    with ThreadPoolExecutor(max(1, count * len(nodes))) as pool:
        [*pool.map(read_at, [*nodes] * count, sorted([*range(count)] * len(nodes)))]
        rest = [key for key in keys if key in wrong or key not in served]
        [*pool.map(read_again, range(len(nodes)), (rest[number :: len(nodes)] for number in range(len(nodes))))]


def _read_anywhere(client: ServerClient, keys: Sequence[str], expected: Mapping[str, str]) -> list[str]:
    """Read each key from any node that serves it, and return the keys that lack their expected value.

    Gives up and returns no keys if a read keeps failing for `STALLED_S`.
    """
    missing = []
    for key in keys:
        until_s = time.monotonic() + STALLED_S
        while (answer := client.execute("get", key)).result != "ok":
            if time.monotonic() > until_s:
                return []
        if answer.value != expected.get(key, answer.value):
            missing.append(key)
    return missing


def _wait_for_agreement(client: ServerClient, missing: Sequence[str], timeout_s: float) -> None:
    """Reread the `missing` keys until the nodes agree on their values, or until the timeout.

    Only later reads show whether a node was lagging, or the write is lost.
    """
    until_s = time.monotonic() + timeout_s
    while missing and time.monotonic() < until_s:
        time.sleep(SETTLED_S)
        missing = [key for key in missing[:MISSING_MAX] if not client.agree(key)]
