"""Find out how a user's folder builds its images: from its scripts, or else from names and places."""

import re
import shlex
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from raftlab.clusters.kubernetes.objects import Object
from raftlab.servers.draft.dockerfiles import Dockerfile, is_dockerfile
from raftlab.servers.draft.files import distance, join, relative, text_of
from raftlab.servers.draft.scripts import Command, is_script

LOCAL_REGISTRY = re.compile(r"(?:localhost|127\.0\.0\.1|kind-registry)[:/]")
STATIC = "CGO_ENABLED=0"  # scratch and alpine lack the C library of this machine
BUILD_OPTIONS = re.compile(r"docker (?:buildx )?build\b(?:.|\\\n)*?\s(?:-f|--file|--target|--build-arg)\b")
FROM_SCRIPT = "a script builds it this way"
COPIED_OPTIONS = ("-t", "--tag", "-f", "--file", "--target", "--build-arg")
HARMLESS_OPTIONS = ("-q", "--quiet", "--rm", "--no-cache", "--pull", "--load", "--push", "--progress")


@dataclass
class Recipe:
    """How to build an image, and the `reason` to think so. `doubts` and `warnings` are as in `Draft`."""

    dockerfile: Dockerfile
    context: Path
    reason: str
    target: str = ""
    args: dict[str, str] = field(default_factory=dict)
    build: str = ""
    doubts: list[str] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)


def is_unpublished(image: str, containers: Sequence[Object]) -> bool:
    """Whether no public registry can provide the image."""
    return bool(LOCAL_REGISTRY.match(image)) or any(each.get("imagePullPolicy") == "Never" for each in containers)


class Builds:
    """The Dockerfiles, Go programs and build commands of a folder."""

    def __init__(self, root: Path, files: Sequence[Path], commands: Sequence[Command]) -> None:
        self._root = root
        self._commands = commands
        self.dockerfiles = [Dockerfile(file) for file in files if is_dockerfile(file)]
        self._scripts = list(filter(is_script, files))
        self._modules = [file.parent for file in files if file.name == "go.mod"]
        self._programs = list(dict.fromkeys(file.parent for file in files if _is_main(file)))

    def recipes(self, users: Mapping[str, Sequence[Object]], main_image: str, near: Path) -> dict[str, Recipe]:
        """A recipe for each image that the folder seems to build. `users` are the containers that run an image."""
        found = {image: self._from_script(image) or self._from_names(image, users[image]) for image in users}
        taken = [recipe.dockerfile.path for recipe in found.values() if recipe]
        for image in users:
            if not found[image] and is_unpublished(image, users[image]):
                found[image] = self._from_place(image, near, taken) or self._from_place(image, near, ())
            elif not found[image] and image == main_image:
                found[image] = self._from_place(image, near, taken)

        recipes = {image: recipe for image, recipe in found.items() if recipe}
        for image, recipe in recipes.items():
            steps = list(dict.fromkeys(self._steps(recipe, {_short_name(image), *_program_names(users[image])})))
            if recipe.reason != FROM_SCRIPT:
                recipe.doubts += self._doubts(recipe)
            recipe.build = " && ".join(f"({step})" if len(steps) > 1 else step for step in steps)
        return recipes

    def _doubts(self, guess: Recipe) -> Iterator[str]:
        if not guess.target and len(stages := guess.dockerfile.final_stages()) > 1:
            yield f"Check `target`: Docker builds the last stage, but the Dockerfile has {', '.join(stages)}."
        if script := next((file for file in self._scripts if BUILD_OPTIONS.search(text_of(file))), None):
            yield (
                f"Check `dockerfile`, `target` and `args`: {relative(script, self._root)} runs `docker build` with "
                "such options, but the lab cannot tell whether they are for this image."
            )

    def _from_script(self, image: str) -> Recipe | None:
        for command in self._commands:
            tags = {tag.removesuffix(":latest") for tag in command.values("-t", "--tag")}
            if not command.runs("docker", "build") or image.removesuffix(":latest") not in tags:
                continue
            # A script in scripts/ is often meant to be started in the root.
            if recipe := _recipe_of(command, command.directory) or _recipe_of(command, self._root):
                return recipe
        return None

    def _from_names(self, image: str, containers: Sequence[Object]) -> Recipe | None:
        name = _short_name(image)
        programs = _program_names(containers) if is_unpublished(image, containers) else set()
        by_path = {each.path: each for each in self.dockerfiles if image not in each.bases}

        def score(dockerfile: Dockerfile) -> int:
            is_variant = dockerfile.variant in re.split(r"[._-]", name)  # Dockerfile.raft for kv-raft
            return 2 * (name in dockerfile.names()) + len(programs & dockerfile.names()) + is_variant

        path = _best({path: score(dockerfile) for path, dockerfile in by_path.items()})
        if not path:
            return None
        dockerfile = by_path[path]
        target = name if name in dockerfile.stages else ""
        return Recipe(dockerfile, dockerfile.likely_context(self._root), "their names match", target)

    def _from_place(self, image: str, near: Path, taken: Sequence[Path]) -> Recipe | None:
        free = {each.path: each for each in self.dockerfiles if each.path not in taken and image not in each.bases}
        path = _best({path: 1 / (1 + 2 * distance(path.parent, near) + bool(free[path].variant)) for path in free})
        if not path:
            return None
        reason = "it is the only Dockerfile" if len(self.dockerfiles) == 1 else "it is nearest to the manifests"
        return Recipe(free[path], free[path].likely_context(self._root), reason)

    def _steps(self, recipe: Recipe, names: set[str]) -> Iterator[str]:
        """The commands that make the files that the Dockerfile copies."""
        dockerfile, compiles = relative(recipe.dockerfile.path, self._root), recipe.dockerfile.compiles_go
        for source, target in recipe.dockerfile.copies():
            path = join(recipe.context, source)
            if not compiles and (commands := self._go_builds(path)):
                yield from map(self._shell, commands)
            elif Path(path).exists() and "\0" not in text_of(path):  # an old binary must be built again
                continue
            elif not compiles and (program := self._program(recipe.context, path.name, {*names, Path(target).name})):
                yield self._shell(self._go_build(program, path))
            elif not Path(path).exists():
                recipe.warnings.append(
                    f"Add the command that makes {source} to `build`: {dockerfile} copies this missing file."
                )
            else:
                recipe.doubts.append(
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


def _best(scores: Mapping[Path, float]) -> Path | None:
    """The only path with the highest score, if that is positive."""
    highest = max(scores.values(), default=0)
    best = [path for path, score in scores.items() if score == highest]
    return best[0] if highest and len(best) == 1 else None


def _is_main(file: Path) -> bool:
    text = text_of(file) if file.suffix == ".go" and not file.name.endswith("_test.go") else ""
    return bool(re.search(r"^package main\b", text, re.MULTILINE)) and "//go:build ignore" not in text


def _short_name(image: str) -> str:
    return image.rpartition("/")[2].partition(":")[0]


def _program_names(containers: Sequence[Object]) -> set[str]:
    commands = (container.get("command") for container in containers)
    return {Path(str(command[0])).name for command in commands if command and isinstance(command, list)}


def _recipe_of(build: Command, directory: Path) -> Recipe | None:
    """What `docker build` does in this directory; None if its files are not there."""
    values = build.values(*COPIED_OPTIONS)
    words = [word for word in build.words[build.words.index("build") + 1 :] if word not in values]
    context = next((path for word in words if (path := join(directory, word)).is_dir()), None)
    if not context:
        return None
    path = next((join(directory, name) for name in build.values("-f", "--file")), context / "Dockerfile")
    if not path.is_file():
        return None

    target = "".join(build.values("--target")[-1:])
    args = dict(value.partition("=")[::2] for value in build.values("--build-arg") if "=" in value)
    recipe = Recipe(Dockerfile(path), context, FROM_SCRIPT, target, args)
    unknown = build.options_besides(*COPIED_OPTIONS, *HARMLESS_OPTIONS)
    unknown += [f"--build-arg {value}" for value in build.values("--build-arg") if "=" not in value]
    if unknown:
        recipe.doubts.append(
            f"The lab ignores {', '.join(unknown)} in `{shlex.join(build.words)}`. If the image needs that, put this "
            "command into `build`, and remove the image's other settings."
        )
    return recipe
