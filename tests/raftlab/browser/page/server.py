"""Serve the web page to tests, as hosts do that nobody has configured. They compress nothing, and know few types."""

import socket
import threading
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from http.server import HTTPServer, SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import ClassVar, NamedTuple

from raftlab.browser.build import build, is_current
from tests import ROOT

SITE = ROOT / "build" / "site"
FOLDERS = ("/raft-2026/", "/raft-2027/")  # two courses on one host


class Defaults(NamedTuple):
    """What a host sends unless somebody configures it: the types by the end of a name, and more headers."""

    types: dict[str, str]
    headers: dict[str, str]


TEXTS = {".css": "text/css", ".html": "text/html", ".json": "application/json", ".txt": "text/plain"}
UTF_8 = {end: f"{kind}; charset=utf-8" for end, kind in {**TEXTS, ".js": "application/javascript"}.items()}
ZIP = {".zip": "application/zip"}
HOSTS = {
    # conf/mime.types, with default_type of nginx.conf
    "nginx": Defaults({**TEXTS, **ZIP, ".js": "application/javascript", "": "application/octet-stream"}, {}),
    # mime.types of Debian; a file of another type has no header with it
    "apache": Defaults({**TEXTS, **ZIP, ".js": "text/javascript"}, {}),
    # the types of mime-db
    "github": Defaults({**UTF_8, **ZIP, "": "application/octet-stream"}, {"Cache-Control": "max-age=600"}),
    # those that `aws s3 sync` finds with the module mimetypes
    "s3": Defaults({**TEXTS, **ZIP, ".js": "text/javascript", "": "binary/octet-stream"}, {}),
}
CAREFUL = Defaults(
    {**TEXTS, ".js": "application/javascript", "": "application/octet-stream"},
    {"Cache-Control": "no-cache", "X-Content-Type-Options": "nosniff"},
)


class Host(SimpleHTTPRequestHandler):
    """The first folder of an address selects the host. The others are careful: browsers must always ask them again."""

    requests: ClassVar[Counter[str]] = Counter()
    sends_python = threading.Event()

    @property
    def _defaults(self) -> Defaults:
        return HOSTS.get(self.path.split("/")[1], CAREFUL)

    def translate_path(self, path: str) -> str:
        """Each folder has the same files."""
        folders = (*FOLDERS, *(f"/{host}/" for host in HOSTS))
        return super().translate_path(next((path.removeprefix(each[:-1]) for each in folders if each in path), path))

    def guess_type(self, path: object) -> str:
        types = self._defaults.types
        return types.get(Path(str(path)).suffix, types.get("", ""))

    def send_header(self, keyword: str, value: str) -> None:
        """Leave out an unknown type."""
        if value:
            super().send_header(keyword, value)

    def list_directory(self, path: object) -> None:  # type: ignore[override]
        """Refuse."""
        self.send_error(403)

    def send_head(self) -> object:  # type: ignore[override]
        """Refuse folders. A bucket of S3 has no page for them."""
        if self.path.endswith("start.pack"):
            self.sends_python.wait()
        has_pages = self._defaults not in (HOSTS["s3"], CAREFUL)
        is_folder = self.path.partition("?")[0].endswith("/")
        return super().send_head() if has_pages or not is_folder else self.send_error(403)

    def end_headers(self) -> None:
        """Add what this host sends."""
        for name, value in self._defaults.headers.items():
            self.send_header(name, value)
        super().end_headers()

    def log_request(self, *_: object) -> None:
        self.requests[self.path] += 1

    def log_message(self, *_: object) -> None:
        pass


Host.sends_python.set()


@contextmanager
def python_held_back() -> Iterator[None]:
    """Meanwhile, a part of Python does not arrive in any page."""
    Host.sends_python.clear()
    try:
        yield
    finally:
        Host.sends_python.set()


class Server(ThreadingHTTPServer):
    request_queue_size = 100  # a page asks for all its modules at once

    def handle_error(self, *_: object) -> None:
        """A page that is closed or loaded again leaves requests."""


@contextmanager
def without_network(server: HTTPServer) -> Iterator[None]:
    """End the server for good. Meanwhile, its port refuses connections: another program might accept them."""
    server.shutdown()
    server.server_close()
    with socket.socket() as refusing:
        refusing.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        refusing.bind(server.server_address)
        yield


def address_of(server: ThreadingHTTPServer) -> str:
    return f"http://127.0.0.1:{server.server_port}{FOLDERS[0]}index.html"


def build_site() -> Path:
    """Build the page of this checkout if its sources have changed."""
    if not is_current(SITE):
        build(SITE)
    return SITE


@contextmanager
def serve_site(folder: Path = SITE, host: type[Host] = Host) -> Iterator[ThreadingHTTPServer]:
    with Server(("127.0.0.1", 0), partial(host, directory=str(folder))) as server:
        thread = threading.Thread(target=server.serve_forever)
        thread.start()
        try:
            yield server
        finally:
            server.shutdown()
            thread.join()
