"""Find out how a user's folder builds an image: from its scripts, or else from matching names."""

import re
import shlex
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from raftlab.foreign._folder_files import join, relative, text_of
from raftlab.foreign._folder_scripts import Command

DOCKERFILE = "Dockerfile"
LOCAL_REGISTRY = re.compile(r"(?:localhost|127\.0\.0\.1|kind-registry)[:/]")
COPY = re.compile(r"^\s*(?:COPY|ADD)\s+(?!.*--from)(.+)", re.IGNORECASE | re.MULTILINE)
COMMENT = re.compile(r"^[ \t]*#.*\n?", re.MULTILINE)
STATIC = "CGO_ENABLED=0"  # scratch and alpine lack the C library of this machine


@dataclass
class Recipe:
    """How to build an image. `warnings` are for the user to resolve."""

    directory: str = ""
    build: str = ""
    warnings: list[str] = field(default_factory=list)


class Builds:
    """The Dockerfiles, Go programs and build commands of a folder."""

    def __init__(self, root: Path, files: Sequence[Path], commands: Sequence[Command]) -> None:
        self._root = root
        self._commands = commands
        self._contexts = [file.parent for file in files if file.name == DOCKERFILE]
        self._modules = [file.parent for file in files if file.name == "go.mod"]
        self._programs = list(dict.fromkeys(file.parent for file in files if _is_main(file)))

    def recipe(self, image: str, programs: set[str]) -> Recipe | None:
        """None for an image from a public registry. `programs` are the names that its containers run."""
        recipe = Recipe()
        name = image.rpartition("/")[2].partition(":")[0]
        is_local = bool(LOCAL_REGISTRY.match(image))

        if command := self._docker_build(image):
            context = _context_of(command)
        else:
            context = self._context_named(name, programs if is_local else set())
            if not context and not is_local:
                return None
            if not context and len(self._contexts) == 1:
                context = self._contexts[0]
                recipe.warnings.append(f"Check `directory` of {image}: it is only a guess, as there is one Dockerfile.")
        if not context:
            recipe.warnings.append(
                f"Add `directory` for {image}: the build context, which must contain the Dockerfile."
            )
            return recipe

        recipe.directory = relative(context, self._root)
        steps = list(dict.fromkeys(self._steps(context, {name, *programs}, recipe.warnings)))
        recipe.build = " && ".join(f"({step})" if len(steps) > 1 else step for step in steps)
        return recipe

    def _docker_build(self, image: str) -> Command | None:
        for command in self._commands:
            tags = {tag.removesuffix(":latest") for tag in command.values("-t", "--tag")}
            if command.runs("docker", "build") and image.removesuffix(":latest") in tags:
                return command
        return None

    def _context_named(self, name: str, programs: set[str]) -> Path | None:
        names = {context: {context.name, *_copied_names(context)} for context in self._contexts}
        return _best({context: 2 * (name in found) + len(programs & found) for context, found in names.items()})

    def _steps(self, context: Path, names: set[str], warnings: list[str]) -> Iterator[str]:
        """The commands that make the files that the Dockerfile copies."""
        dockerfile = relative(context / DOCKERFILE, self._root)
        compiles = re.search(r"\bgo (?:build|install)\b", _instructions(context))
        for source, target in _copies(context):
            path = join(context, source)
            if not compiles and (commands := self._go_builds(path)):
                yield from map(self._shell, commands)
            elif Path(path).exists() and "\0" not in text_of(path):  # an old binary must be built again
                continue
            elif not compiles and (program := self._program(context, path.name, {*names, Path(target).name})):
                yield self._shell(self._go_build(program, path))
            elif not Path(path).exists():
                warnings.append(
                    f"Add the command that makes {source} to `build`: {dockerfile} copies this missing file."
                )
            else:
                warnings.append(
                    f"If {source} is compiled, add its command to `build`: {dockerfile} copies it as it is."
                )

    def _go_builds(self, path: Path) -> list[Command]:
        """The scripts' first command for each output at or below this path."""
        found: dict[Path, Command] = {}
        for command in self._commands:
            for output in command.values("-o") if command.runs("go", "build") else ():
                found.setdefault(join(command.directory, output), command)
        return [command for output, command in found.items() if output.is_relative_to(path)]

    def _program(self, context: Path, binary: str, names: set[str]) -> Path | None:
        """The directory of the main package that the binary is named after, or that has the Dockerfile."""
        return _best(
            {path: 4 * (path.name == binary) + 2 * (path == context) + (path.name in names) for path in self._programs}
        )

    def _go_build(self, program: Path, output: Path) -> Command:
        module = next((path for path in (program, *program.parents) if path in self._modules), self._root)
        return Command(module, (), ("go", "build", "-o", relative(output, module), _dotted(program, module)))

    def _shell(self, command: Command) -> str:
        pairs = dict(variable.split("=", 1) for variable in (STATIC, *command.variables))
        variables = " ".join(f"{name}={shlex.quote(value)}" for name, value in pairs.items())
        move = (
            "" if command.directory == self._root else f"cd {shlex.quote(_dotted(command.directory, self._root))} && "
        )
        return f"{move}{variables} {shlex.join(command.words)}"


def _dotted(path: Path, start: Path) -> str:
    """A relative path that cannot be mistaken for an option or an import path."""
    return "." if path == start else f"./{relative(path, start)}"


def _best(scores: Mapping[Path, int]) -> Path | None:
    """The only path with the highest score, if that is positive."""
    highest = max(scores.values(), default=0)
    best = [path for path, score in scores.items() if score == highest]
    return best[0] if highest and len(best) == 1 else None


def _is_main(file: Path) -> bool:
    text = text_of(file) if file.suffix == ".go" and not file.name.endswith("_test.go") else ""
    return bool(re.search(r"^package main\b", text, re.MULTILINE)) and "//go:build ignore" not in text


def _context_of(build: Command) -> Path | None:
    """The directory that `docker build` gets, if it also has the Dockerfile that the command uses."""
    named = [join(build.directory, name) for name in build.values("-f", "--file")]
    paths = (join(build.directory, word) for word in build.words[build.words.index("build") + 1 :])
    context = next((path for path in paths if Path(path / DOCKERFILE).is_file()), None)
    return context if context and named in ([], [context / DOCKERFILE]) else None


def _instructions(context: Path) -> str:
    """The Dockerfile with one instruction in each line, and without comments, which often quote commands."""
    return COMMENT.sub("", text_of(context / DOCKERFILE)).replace("\\\n", " ")


def _copies(context: Path) -> Iterator[tuple[str, str]]:
    """The source and target of each file that the Dockerfile copies by its exact name."""
    for arguments in COPY.findall(_instructions(context)):
        words = re.findall(r'"([^"]*)"', arguments) or [word for word in arguments.split() if not word.startswith("--")]
        yield from ((source, words[-1]) for source in words[:-1] if not re.search(r"[*?$]|://|<<", source))


def _copied_names(context: Path) -> set[str]:
    return {Path(path).name for copy in _copies(context) for path in copy}
