"""The text of a draft, with what it assumed and what is left for the user to do."""

import re

import yaml

from raft_zmq.wrapping import wrap

PLAIN = re.compile(r"[\w.][\w ./=&:@-]*(?<![ :])", re.ASCII)
WIDTH = 120


class Draft:
    """The text of server.yaml. Each of the `assumptions`, `doubts` and `warnings` is also a comment in it.

    A doubt is a guess that may well be right. A warning is something that the user must do.
    """

    def __init__(self) -> None:
        self.text = (
            "# The lab builds the images, applies the manifests unchanged in its kind cluster, and tests the pods.\n"
            "# All paths are relative to this file.\n"
        )
        self.assumptions: list[str] = []
        self.doubts: list[str] = []
        self.warnings: list[str] = []
        self.uses_go_rpc = False

    def add(self, line: str = "") -> None:
        self.text += f"{line}\n"

    def assume(self, text: str, indent: str = "") -> None:
        self.assumptions.append(self.comment(text, indent))

    def doubt(self, text: str, indent: str = "") -> None:
        self.doubts.append(self.comment(text, indent))

    def warn(self, text: str, indent: str = "") -> None:
        self.warnings.append(self.comment(text, indent))

    def comment(self, text: str, indent: str = "") -> str:
        line = printable(text)
        for part in wrap(line, WIDTH - len(indent) - 2):
            self.add(f"{indent}# {part}")
        return line


def printable(text: str) -> str:
    """The text on one line."""
    return "".join(char if char.isprintable() else "?" for char in " ".join(text.split()))


def scalar(text: str) -> str:
    """YAML that is read as this string, on one line, also inside a list."""
    if PLAIN.fullmatch(text) and ": " not in text and not text[0].isdigit() and yaml.safe_load(text) == text:
        return text
    return yaml.safe_dump(text, default_style='"', allow_unicode=True, width=1 << 30).strip()
