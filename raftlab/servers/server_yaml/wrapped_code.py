"""Templates that wrap the user's code: how server.yaml refers to that code, and how to build an MIT solution."""

import json
import os
import shlex
from collections.abc import Callable, Mapping
from pathlib import Path

from raft_zmq.errors import SettingsError
from raftlab.learning.mit.build import build
from raftlab.learning.mit.solution import require_solution
from raftlab.servers.server_yaml.command_files import FOLDER

MIT_NODE = "mit-node"
INTERPRETERS = {".py": "python3", ".rb": "ruby", ".js": "node", ".mjs": "node", ".jar": "java -jar"}


def build_mit_node(solution: Path, folder: Path, environment: Mapping[str, str] = os.environ) -> Path:
    """Build the server in this folder. Raises SettingsError."""
    build(require_solution(solution), "server", folder / MIT_NODE, environment)
    return folder / MIT_NODE


def _mit_solution(path: Path, home: Path) -> dict[str, str]:
    solution = require_solution(path)
    quoted = json.dumps(_relative(solution.folder, home), ensure_ascii=False)  # JSON is valid YAML
    return {"solution": quoted, "lacks": "[]" if solution.has_snapshots else "[snapshots]"}


def _maelstrom_node(path: Path, home: Path) -> dict[str, str]:
    return {"command": _maelstrom_command(path, home)}


def _maelstrom_command(path: Path, home: Path) -> str:
    if not path.is_file():
        raise SettingsError(f"{path} is not a file. Specify the executable that you pass to `maelstrom test --bin`.")
    program = shlex.quote(f"{FOLDER}/{_relative(path, home)}")
    if os.access(path, os.X_OK):
        return program
    if path.suffix not in INTERPRETERS:
        raise SettingsError(
            f"{path} is not executable. Build your node and specify the binary, or run chmod +x on the file."
        )
    return f"{INTERPRETERS[path.suffix]} {program}"


def _relative(path: Path, home: Path) -> str:
    return os.path.relpath(path.parent.resolve() / path.name, home.resolve())


# For each template, a function from the user's path and server.yaml's directory to the template's $variables.
SOURCES: dict[str, Callable[[Path, Path], dict[str, str]]] = {"mit": _mit_solution, "maelstrom": _maelstrom_node}
