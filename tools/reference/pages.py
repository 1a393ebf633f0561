"""The generated pages. Their introductions, above the marker, are ordinary Markdown that you can edit."""

from collections.abc import Callable
from pathlib import Path
from typing import Final

from tools import log_events
from tools.reference import chart_values, commands, metrics, python_api, settings

ROOT: Final = Path(__file__).parents[2]
MARKER: Final = "<!-- `make golden` generates the rest of this page from the code. -->\n\n"
GENERATORS: Final[dict[str, Callable[[], str]]] = {
    "chart/README.md": chart_values.reference,
    "docs/reference/log-events.md": log_events.reference,
    "docs/reference/commands.md": commands.reference,
    "docs/reference/metrics.md": metrics.reference,
    "docs/reference/python-api.md": python_api.reference,
    "docs/reference/settings.md": settings.reference,
}


def current_text(page: str) -> str:
    """Return what the page should contain. A page without the marker is generated as a whole."""
    introduction, marker, _ = (ROOT / page).read_text(encoding="utf-8").rpartition(MARKER)
    return introduction + marker + GENERATORS[page]()
