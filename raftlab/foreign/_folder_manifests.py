"""Choose the manifests of a user's folder that make up its deployment."""

import re
from collections.abc import Iterable, Sequence
from pathlib import Path

from raftlab.foreign._folder_files import entries_of, relative, text_of
from raftlab.foreign._folder_scripts import applied_files, is_script, read_script
from raftlab.foreign._manifests import field_of, read_manifests

SUFFIXES = (".yaml", ".yml", ".json")
DIRECTORIES = ("k8s", "kube", "kubernetes", "manifests", "manifiestos", "deploy", "deployment", "despliegue")
KIND = re.compile(r"""(?:^[ -]*|")kind"?\s*:\s*["']?(\w+)""", re.MULTILINE)
NOT_FOR_KUBECTL = re.compile(r"(?:kind\.x-k8s|kustomize\.config\.k8s)\.io/|^[^#\n]*\{\{", re.MULTILINE)
ORDER = {"Namespace": 0, "StatefulSet": 2, "Deployment": 3, "Job": 3, "Pod": 3}  # other kinds have 1


def choose_manifests(root: Path) -> tuple[list[Path], list[str]]:
    """The files in the order of applying, and the warnings about them. No files if there is no StatefulSet.

    Other directories count only if a script names them: they may be separate projects. Raises SettingsError.
    """
    top = entries_of(root)
    directories = [path for path in top if path.name.lower() in (*DIRECTORIES, "scripts")]
    near = [*top, *(file for directory in directories for file in entries_of(directory))]
    scripts = [list(filter(_kinds, applied_files(read_script(file)))) for file in near if is_script(file)]
    scripts.sort(key=lambda files: (not _has_nodes(files), -len(files)))
    applied = [file for files in scripts for file in files]
    found = sorted(filter(_kinds, near), key=lambda file: max(ORDER.get(kind, 1) for kind in _kinds(file)))
    if not _has_nodes([*applied, *found]):
        return [], []

    candidates = list(dict.fromkeys(applied if _has_nodes(applied) else [*found, *applied]))
    chosen = _without_repeats(candidates)
    warnings = [
        f"Check `manifests`: {relative(file, root)} is left out, because "
        + ("it repeats an object of another file." if file in candidates else "no script applies it.")
        for file in dict.fromkeys([*found, *applied])
        if file not in chosen
    ]
    return chosen, warnings


def _kinds(file: Path) -> list[str]:
    """The kinds in a manifest, even if it has a syntax error; none for other files, such as Helm templates."""
    text = text_of(file) if file.suffix in SUFFIXES else ""
    return KIND.findall(text) if "apiVersion" in text and not NOT_FOR_KUBECTL.search(text) else []


def _has_nodes(files: Iterable[Path]) -> bool:
    return any("StatefulSet" in _kinds(file) for file in files)


def _without_repeats(files: Sequence[Path]) -> list[Path]:
    chosen = []
    defined: set[str] = set()
    for file in files:
        names = {f"{found['kind']}/{field_of(found, 'metadata', 'name')}" for found in read_manifests([file])}
        if not names & defined:
            chosen.append(file)
            defined |= names
    return chosen
