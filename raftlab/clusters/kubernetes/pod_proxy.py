"""Read pods and their logs through one `kubectl proxy`, because each start of kubectl takes CPU time from the nodes.

Unlike a followed log, a response is never behind the container, so the absence of a line is evidence too.
"""

import socket
import subprocess
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import closing, contextmanager
from http import HTTPStatus
from http.client import HTTPConnection, HTTPException
from pathlib import Path
from urllib.parse import urlencode

TIMEOUT_S = 10.0
_UNTIL_INPUT_CLOSES = '"$@" & read -r _; kill $!; wait'  # so the proxy exits even if this process is killed


class PodProxy:
    """A client of the proxy at a Unix socket. Any thread may use it."""

    def __init__(self, socket_file: Path, pods_path: str) -> None:
        self._socket_file = socket_file
        self._pods_path = pods_path

    def pods(self, selection: str) -> str | None:
        """The JSON list of the pods that this option of kubectl selects; None after any failure."""
        option, _, selector = selection.partition("=")
        parameter = {"--selector": "labelSelector", "--field-selector": "fieldSelector"}.get(option)
        return self._get(self._pods_path, {parameter: selector}) if parameter else None

    def log(self, pod: str, container: str) -> str | None:
        """The log of the container's current run; None after any failure."""
        return self._get(f"{self._pods_path}/{pod}/log", {"container": container})

    def _get(self, path: str, query: Mapping[str, str]) -> str | None:
        with closing(HTTPConnection("localhost")) as connection:
            connection.sock = socket.socket(socket.AF_UNIX)
            connection.sock.settimeout(TIMEOUT_S)
            try:
                connection.sock.connect(str(self._socket_file))
                connection.request("GET", f"{path}?{urlencode(query)}")
                response = connection.getresponse()
                text = response.read().decode(errors="replace")
            except OSError, HTTPException:
                return None

        # These are the line ends that `subprocess` gives to the output of kubectl.
        return text.replace("\r\n", "\n").replace("\r", "\n") if response.status == HTTPStatus.OK else None


@contextmanager
def start_proxy(kubectl: Sequence[str], namespace: str) -> Iterator[PodProxy]:
    """Run the proxy during the body, without waiting for it to listen.

    It has the user's credentials, so its socket is in a private directory, and it forwards only these reads.
    """
    pods_path = f"/api/v1/namespaces/{namespace}/pods"
    with tempfile.TemporaryDirectory() as folder:
        socket_file = Path(folder, "proxy")
        options = [
            f"--unix-socket={socket_file}",
            f"--accept-paths=^{pods_path}(/[^/]+/log)?$",
            "--reject-methods=POST,PUT,PATCH,DELETE",
            "--append-server-path=true",  # behind a gateway such as Rancher, the server's root is another cluster
        ]
        with subprocess.Popen(
            ["sh", "-c", _UNTIL_INPUT_CLOSES, "sh", *kubectl, "proxy", *options],
            stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            start_new_session=True,  # Ctrl-C would end the shell, but not its background job
        ):
            yield PodProxy(socket_file, pods_path)
