"""The pages of the documentation."""

from pathlib import Path

from tests.infra.named_tests import tracked


def documents() -> list[Path]:
    return [path for path in tracked("*.md") if path.name != "CHANGELOG.md"]  # it also names what was removed
