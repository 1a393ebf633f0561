"""Read what a user's scripts would apply and build, without running them. Unclear commands are skipped."""

import re
import shlex
from collections.abc import Iterator, Sequence
from itertools import pairwise, takewhile
from pathlib import Path
from string import Template
from typing import NamedTuple

from raftlab.servers.draft.files import entries_of, join, text_of

ASSIGNMENT = re.compile(r"\w+=.*")
OWN_DIRECTORY = re.compile(r"\$\(dirname \"?\$(?:0|\{BASH_SOURCE\[0\]\})\"?\)")
PREFIXES = ("sudo", "time", "exec", "env", "export", "then", "do", "else", "if", "{", "sh", "bash", "source", ".")
REDIRECTION = re.compile(r"(?:(?<=\s)[\d&])?>>?&?\s*[^\s;&|)]+")
WORD = re.compile(r"""(?:[^\s;&|()'"\\]|\\.|'[^']*'|"[^"]*")+|[;&|()]""")
MAKEFILE = "Makefile"


class Command(NamedTuple):
    """A command of a script, and the directory in which it runs."""

    directory: Path
    variables: tuple[str, ...]  # NAME=VALUE before the program
    words: tuple[str, ...]

    def values(self, *options: str) -> list[str]:
        """The values of an option, written as `-f VALUE` or `-f=VALUE`."""
        words = [part for word in self.words for part in (word.split("=", 1) if word.startswith("-") else [word])]
        return [value for option, value in pairwise(words) if option in options]

    def options_besides(self, *known: str) -> list[str]:
        names = (word.partition("=")[0] for word in self.words if word.startswith("-") and word != "-")
        return [name for name in dict.fromkeys(names) if name not in known]

    def runs(self, program: str, *actions: str) -> bool:
        return self.words[0] == program and any(action in self.words for action in actions)


def is_script(file: Path) -> bool:
    return file.suffix in (".sh", ".bash") or file.name == MAKEFILE


def read_script(script: Path) -> list[Command]:
    """The commands of a script that starts in its own directory, with those of the scripts that it calls."""
    return list(_commands(script, script.parent, {script}))


def applied_files(commands: Sequence[Command]) -> list[Path]:
    """The files that kubectl gets, in order."""
    paths = [
        join(command.directory, name)
        for command in commands
        if command.runs("kubectl", "apply", "create")
        for name in command.values("-f", "--filename")
    ]
    return list(dict.fromkeys(file for path in paths for file in (entries_of(path) or [path])))


def _commands(script: Path, start: Path, seen: set[Path]) -> Iterator[Command]:
    known: dict[str, str] = {}
    directories = [start]  # one for each open subshell
    for line in OWN_DIRECTORY.sub("${_here}", text_of(script)).replace("\\\n", " ").splitlines():
        if script.name == MAKEFILE:  # each line has its own shell
            directories = [start]

        for parts in _split(re.sub(r"\$\((\w+)\)", r"${\1}", line).lstrip("\t @")):
            values = {**known, "_here": str(script.parent), **dict.fromkeys(("PWD", "pwd"), str(directories[-1]))}
            expanded = [Template(part).safe_substitute(values) for part in parts]
            before = list(takewhile(lambda word: word in PREFIXES or ASSIGNMENT.fullmatch(word), expanded))
            variables = tuple(filter(ASSIGNMENT.fullmatch, before))
            words = tuple(expanded[len(before) :])

            if not words:
                known.update(variable.partition("=")[::2] for variable in variables)
            elif words[0] in ("(", ")", "cd", "pushd", "popd"):
                _move(directories, words)
            elif is_script(called := join(directories[-1], words[0])) and called not in seen:
                seen.add(called)
                yield from _commands(called, directories[-1], seen)
            elif Path(directories[-1]).is_dir() and not any("$" in word for word in (*variables, *words)):
                yield Command(directories[-1], variables, words)


def _move(directories: list[Path], words: Sequence[str]) -> None:
    if words[0] in ("(", "pushd"):
        directories.append(directories[-1])
    if words[0] in ("cd", "pushd"):
        directories[-1] = join(directories[-1], words[-1])
    if words[0] in (")", "popd") and len(directories) > 1:
        directories.pop()


def _split(line: str) -> Iterator[list[str]]:
    """The words of each command in a line. A parenthesis counts as a command."""
    words: list[str] = []
    for word in takewhile(lambda word: not word.startswith("#"), WORD.findall(REDIRECTION.sub("", line))):
        if word in ";&|()":
            yield words
            words = []
            if word in "()":
                yield [word]
            continue
        try:
            words += shlex.split(word)
        except ValueError:
            return
    yield words
