"""The client program of a server with manifests. It lies beside server.yaml, and runs in a pod of the lab."""

import shlex
import shutil
from pathlib import Path

from raft_zmq.errors import SettingsError
from raftlab.servers.pods.image import go_target, run_tool
from raftlab.servers.server_yaml.server_format import RunningServer


def client_files(server: RunningServer, home: Path) -> list[str]:
    """The words of the commands that name a file in `home`, or a program with Go source. Raises SettingsError."""
    files = []
    for setting, command in {"client": server.client, **server.checks}.items():
        for word in _words(setting, command) if isinstance(command, str) else ():
            if Path(word).is_absolute() or ".." in Path(word).parts or "." not in word:
                continue

            if (home / f"{word}.go").is_file() or (home / word).is_file():
                files.append(word)
            elif word.startswith("./"):
                raise SettingsError(f"{setting}: neither {home / word} nor its Go source exists. Correct the path.")
    return list(dict.fromkeys(files))


def _words(setting: str, command: str) -> list[str]:
    try:
        return shlex.split(command)
    except ValueError as error:
        raise SettingsError(f"{setting}: {error} in {command!r}. Correct the command.") from None


def add_client_files(server: RunningServer, home: Path, folder: Path) -> None:
    """Put the files that the commands name into the clients' working directory. Raises RaftLabError."""
    for word in client_files(server, home):
        target = folder / word
        if (home / f"{word}.go").is_file():
            run_tool(["go", "build", "-o", str(target), f"{word}.go"], home, go_target(""))
        else:
            target.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(home / word, target)
