"""Resolve the files that a command in server.yaml refers to, either next to that file or in an image."""

import os
import re
import shlex
import shutil
from collections.abc import Sequence
from itertools import takewhile
from pathlib import Path

from raft_zmq.errors import SettingsError

VARIABLE = re.compile(r"\w+=")  # an environment variable before the program
PART = re.compile(r"[^=:,]+")  # part of an argument such as --config=kv.yaml or kv.jar:lib/json.jar
FOLDER = "{folder}"


def program(word: str, folder: Path) -> str:
    """Resolve the first word of a command to a program path. Raises SettingsError."""
    path = folder.resolve() / word
    if found := shutil.which(str(path) if "/" in word else word):
        return found
    if "/" not in word:
        hint = f"Write ./{word}." if path.is_file() else "Install it, or specify its path."
        raise SettingsError(f"{word} is not on PATH. {hint}")
    if path.is_file() and not os.access(path, os.X_OK):
        raise SettingsError(f"{word} is not executable. Run: chmod +x {shlex.quote(str(path))}")
    raise SettingsError(f"{path} does not exist. Build it first, or correct the path.")


def split_variables(words: Sequence[str]) -> tuple[list[str], list[str]]:
    """Split a command into its leading environment variables, such as PORT=1, and the program with its arguments."""
    variables = list(takewhile(VARIABLE.match, words))
    return variables, list(words[len(variables) :])


def find_files(words: Sequence[str], folder: Path) -> list[str]:
    """Make relative file paths absolute, because nodes start in a different directory. Raises SettingsError."""
    variables, (first, *rest) = split_variables([fill_folder(word, folder) for word in words])
    found = [program(first, folder), *(_absolute(word, folder) for word in rest)]
    return ["env", *(_with_files(variable, folder) for variable in variables), *found] if variables else found


def fill_folder(word: str, folder: Path) -> str:
    """Expand {folder} in the word."""
    return word.replace(FOLDER, str(folder.resolve()))


def _absolute(word: str, folder: Path) -> str:
    # Path.exists raises an error for a long inline shell script.
    is_path = ("/" in word or "." in word) and "{" not in word and os.path.exists(folder / word)  # noqa: PTH110
    return _path(word, folder) if is_path else _with_files(word, folder)


def _with_files(word: str, folder: Path) -> str:
    """Make the file paths in the word absolute. Directories stay relative, because they may hold a node's data."""

    def found(part: re.Match[str]) -> str:
        is_file = ("/" in part[0] or "." in part[0]) and os.path.isfile(folder / part[0])  # noqa: PTH113
        return _path(part[0], folder) if is_file else part[0]

    return PART.sub(found, word)


def _path(word: str, folder: Path) -> str:
    """The absolute path, without resolving symlinks: Python looks for its modules next to the link."""
    return str(folder.resolve() / word)
