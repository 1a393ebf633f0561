"""Wait until a condition is true."""

import time
from collections.abc import Callable

TIMEOUT_S = 90.0  # long enough for a busy machine; only a failure takes so long
CHECK_INTERVAL_S_MIN, CHECK_INTERVAL_S_MAX = 0.02, 0.25  # it grows, so that checks leave CPU time for the work


def wait_until(condition: Callable[[], object], what: str = "the condition", timeout_s: float = TIMEOUT_S) -> None:
    """Return once the condition is true. Fail with the name of `what` did not happen in time."""
    start_s = time.monotonic()
    while not condition():
        waited_s = time.monotonic() - start_s
        assert waited_s < timeout_s, f"expected within {timeout_s:g} s: {what}"
        time.sleep(min(CHECK_INTERVAL_S_MIN + waited_s / 10, CHECK_INTERVAL_S_MAX))
