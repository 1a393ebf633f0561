"""Read the steps of the procedures in docs/operate."""

import re
from typing import NamedTuple

from markdown_it import MarkdownIt

from tests import ROOT

PAGES = ROOT / "docs" / "operate"
NEXT_COMMAND = re.compile(r"\n(?=[^\s}])")  # an indented line or a closing brace continues a command

# What a person answers or chooses at the terminal
CONFIRMED = {"exec -it": "exec", "raftctl recover": "raftctl recover --yes"}
NEWEST_BACKUP = {
    "20261222T030000Z.backup": "$(kubectl exec job/backups -n raft -- ls /backups | grep 'backup$' | tail -n 1)",
    "monday.backup": "scheduled.backup",
}


class Step(NamedTuple):
    """A shell command, or YAML to merge into the values file."""

    text: str
    is_values: bool = False


def steps(page: str, heading: str, first: str = "", last: str = "") -> list[Step]:
    """Return the steps below a heading, or only from the one that contains `first` to the next that contains `last`."""
    section = re.search(rf"(?ms)^#+ {re.escape(heading)}\n(.*?)(?=^#|\Z)", (PAGES / page).read_text())
    assert section, f"{page} has no heading {heading!r}"

    found = _steps_in(section[1])
    found = found[_position(found, first) :]
    return found[: _position(found, last) + 1] if last else found


def replaced(found: list[Step], replacements: dict[str, str]) -> list[Step]:
    """Return the steps with actual names instead of the page's examples, each of which must occur."""
    for example, actual in replacements.items():
        assert any(example in step.text for step in found), f"no step contains {example!r}: {found}"
        found = [step._replace(text=step.text.replace(example, actual)) for step in found]
    return found


def commands_in(markdown: str) -> list[str]:
    return [step.text for step in _steps_in(markdown) if not step.is_values]


def _steps_in(markdown: str) -> list[Step]:
    found = []
    for token in MarkdownIt("commonmark").parse(markdown):
        if token.type == "code_block":
            found += map(Step, NEXT_COMMAND.split(token.content.strip()))
        elif token.info == "yaml":
            found.append(Step(token.content, is_values=True))
    return found


def _position(found: list[Step], text: str) -> int:
    positions = [position for position, step in enumerate(found) if text in step.text]
    assert positions, f"no step contains {text!r}: {found}"
    return positions[0]
