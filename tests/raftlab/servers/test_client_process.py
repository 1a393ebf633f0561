"""The process with the clients of somebody else's server, which is a dictionary here."""

import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

from raftlab.clusters.connection import start_process
from raftlab.servers.clients import workload
from raftlab.servers.server_yaml.server_format import HttpClient, HttpRequest, ReadRequest, WriteRequest
from tests.support.waiting import wait_until

pytestmark = pytest.mark.processes


URL = "http://{node}/{key}"


@pytest.fixture
def store() -> Iterator[tuple[str, dict[str, str]]]:
    """Address and data of a server."""
    data: dict[str, str] = {}

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def respond(self, status: int, text: str = "") -> None:
            self.send_response(status)
            self.send_header("Content-Length", str(len(text)))
            self.end_headers()
            self.wfile.write(text.encode())

        def do_GET(self) -> None:
            self.respond(200 if self.path in data else 404, data.get(self.path, ""))

        def do_PUT(self) -> None:
            data[self.path] = self.rfile.read(int(self.headers["Content-Length"])).decode()
            self.respond(200)

        def do_DELETE(self) -> None:
            data.pop(self.path, None)
            self.respond(200)

        def log_message(self, *_: object) -> None:
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"127.0.0.1:{server.server_port}", data
        server.shutdown()


def test_clients_use_the_service_and_delete_their_keys(tmp_path, store):
    address, data = store
    client = HttpClient(
        put=WriteRequest(url=URL, method="PUT", body="{value}"),
        get=ReadRequest(url=URL),
        delete=HttpRequest(url=URL, method="DELETE"),
    )
    calls = start_process(workload, workload.Setup({"a-0": address}, client, {"service/a": address}))
    history = tmp_path / "history.jsonl"
    calls.begin(str(history), "tag-")
    calls.start(1, 2, 1)
    wait_until(lambda: history.exists() and '"node":"service/a"' in history.read_text())
    wait_until(lambda: calls.acknowledged(), "a write")
    assert [*calls.acknowledged()] == ["a-0"], "only nodes can lead"
    assert data
    calls.close()
    assert not data
