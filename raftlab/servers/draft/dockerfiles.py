"""Read a Dockerfile: its name, its stages, and the files that it copies."""

import re
from collections.abc import Iterator
from pathlib import Path

from raftlab.servers.draft.files import join, text_of

NAME = re.compile(r"(?:(.+)[._-])?(?:docker|container)file(?:[._-](?!.*(?:ignore|md)$)(.+))?", re.IGNORECASE)
COPY = re.compile(r"^\s*(?:COPY|ADD)\s+(?!.*--from)(.+)", re.IGNORECASE | re.MULTILINE)
FROM = re.compile(r"^\s*FROM\s+(?:--\S+\s+)*(\S+)(?:\s+AS\s+(\S+))?", re.IGNORECASE | re.MULTILINE)
USES_GO = re.compile(
    r"\bgo (?:build|install)\b|^\s*(?i:FROM)\s.*\bgolang\b", re.MULTILINE
)  # `make` may hide the command
COMMENT = re.compile(r"^[ \t]*#.*\n?", re.MULTILINE)
PROJECT_FILES = (
    *("go.mod", "Cargo.toml", "package.json", "pyproject.toml", "requirements.txt"),
    *("pom.xml", "build.gradle", "build.gradle.kts", "CMakeLists.txt", "mix.exs"),
)


def is_dockerfile(file: Path) -> bool:
    return bool(NAME.fullmatch(file.name) and FROM.search(text_of(file)))


class Dockerfile:
    """A parsed Dockerfile, with what the draft needs to know about it. Variables are not expanded."""

    def __init__(self, path: Path) -> None:
        self.path = path
        # One instruction in each line, and no comments, which often quote commands.
        self._text = COMMENT.sub("", text_of(path)).replace("\\\n", " ")

        name = NAME.fullmatch(path.name)
        self.variant = (name[1] or name[2] or "") if name else path.name  # "client" for Dockerfile.client
        self.bases = [base for base, _ in FROM.findall(self._text)]
        self.stages = [stage for _, stage in FROM.findall(self._text) if stage]
        self.compiles_go = bool(USES_GO.search(self._text))

    def copies(self) -> Iterator[tuple[str, str]]:
        """The source and target of each file that is copied by its exact name."""
        for arguments in COPY.findall(self._text):
            plain = [word for word in arguments.split() if not word.startswith("--")]
            words = re.findall(r'"([^"]*)"', arguments) or plain
            yield from ((source, words[-1]) for source in words[:-1] if not re.search(r"[*?[$]|://|<<", source))

    def final_stages(self) -> list[str]:
        """The stages that no other stage uses, each of which is meant to be an image."""
        used = {*self.bases, *re.findall(r"from=([\w.-]+)", self._text)}
        return [stage for stage in self.stages if stage not in used]

    def names(self) -> set[str]:
        """The names that an image from this file may have."""
        copied = (Path(path).name for copy in self.copies() for path in copy)
        return {self.variant or self.path.parent.name, *self.stages, *copied}

    def likely_context(self, root: Path) -> Path:
        """The nearest directory with most of the files that are copied. `COPY .` expects a project."""
        directories = [directory for directory in self.path.parents if directory.is_relative_to(root)]
        sources = [source for source, _ in self.copies()]

        def score(directory: Path) -> tuple[int, bool]:
            paths = [join(directory, source) for source in sources]
            named = [path for path in paths if path not in self.path.parents]
            is_project = any((directory / name).exists() for name in PROJECT_FILES) or directory == root
            return sum(path.exists() for path in named), directory in paths and is_project

        return max(directories, key=score)
