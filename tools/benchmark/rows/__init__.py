"""The rows of the benchmark, in the order of the results page. The docstring of a row's module is its method."""

from types import ModuleType

from tools.benchmark.rows import (
    alerts,
    backup,
    checker,
    compare,
    disks,
    distance,
    failover,
    features,
    gateway,
    minority,
    overload,
    planned,
    release,
    size,
    soak,
    watch_delay,
    watched,
    watchers,
)

ROWS: dict[str, ModuleType] = {
    "compare": compare,
    "distance": distance,
    "gateway": gateway,
    "features": features,
    "checker": checker,
    "watchers": watchers,
    "watch_delay": watch_delay,
    "failover": failover,
    "minority": minority,
    "planned": planned,
    "release": release,
    "disks": disks,
    "watched": watched,
    "overload": overload,
    "backup": backup,
    "size": size,
    "soak": soak,
    "alerts": alerts,
}
LONG = ("release", "soak", "alerts")  # only on request


def method(row: ModuleType) -> tuple[str, str]:
    """Return the title of a row and how it is measured."""
    title, _, text = (row.__doc__ or "").strip().partition("\n")
    return title.rstrip("."), " ".join(text.split())
