"""A web service that registers itself, follows its configuration and elects a leader: python web_service.py CLIENT_YAML

It keeps serving while the cluster is down, and needs no restart afterward.
"""

import json
import signal
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from raft_zmq import RaftClient, Registration


class WebService(ThreadingHTTPServer):
    """The server, with what it knows from the cluster."""

    greeting = b"hello"
    election: Registration


class Handler(BaseHTTPRequestHandler):
    """Responds with the greeting, and with whether this instance leads."""

    server: WebService

    def do_GET(self) -> None:
        is_leader = self.server.election.lock is not None  # to write as the leader, `require` that lock
        page = {"greeting": self.server.greeting.decode(errors="replace"), "leader": is_leader}
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(page).encode())


def serve(raft: RaftClient, service: WebService) -> None:
    address = b"127.0.0.1:%d" % service.server_port
    with (
        raft.register(b"web/instances/" + address, address),
        raft.register(b"web/leader", address) as service.election,  # all instances want this key, and one has it
    ):
        threading.Thread(target=service.serve_forever, daemon=True).start()
        print(address.decode(), flush=True)
        for configuration in raft.follow(b"web/config/"):
            service.greeting = configuration.get(b"web/config/greeting", WebService.greeting)


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())  # leave the `with` blocks, which deletes the keys
    with RaftClient(sys.argv[1]) as client, WebService(("127.0.0.1", 0), Handler) as server:
        serve(client, server)
