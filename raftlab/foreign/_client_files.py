"""The client program of a server with manifests. It lies beside server.yaml, and runs in a pod of the lab."""

import shlex
import shutil
from pathlib import Path

from raft_zmq.errors import SettingsError
from raftlab.foreign.contract import RunningServer
from raftlab.foreign.image import _go_target, _run


def add_client_files(server: RunningServer, home: Path, folder: Path) -> None:
    """Put the files that the commands name into the clients' working directory. Raises RaftLabError."""
    commands = [command for command in (server.client, *server.checks.values()) if isinstance(command, str)]
    for word in dict.fromkeys(word for command in commands for word in shlex.split(command)):
        is_inside = not Path(word).is_absolute() and ".." not in Path(word).parts
        if is_inside and (word.startswith("./") or "." in word):
            _add(word, home, folder / word)


def _add(word: str, home: Path, target: Path) -> None:
    if (home / f"{word}.go").is_file():
        _run(["go", "build", "-o", str(target), f"{word}.go"], home, _go_target(""))
    elif (home / word).is_file():
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(home / word, target)
    elif word.startswith("./"):
        raise SettingsError(f"client: neither {home / word} nor its Go source exists. Correct the path.")
