"""A load for the benchmark, and the keys of its result."""

from client.bench import Load
from tests.support.waiting import TIMEOUT_S

LATENCIES = ["p50_ms", "p90_ms", "p99_ms", "p999_ms", "max_ms"]
KEYS = ["op", "clients", "size", "seconds", "ops", "ops_per_s", *LATENCIES, "errors", "unknown"]


def load(op: str = "write", **changes) -> Load:
    plan = {"clients": 4, "size": 32, "seconds": 0.2, "warmup_s": 0.1, "timeout_s": TIMEOUT_S}
    return Load(op=op, **{**plan, **changes})
