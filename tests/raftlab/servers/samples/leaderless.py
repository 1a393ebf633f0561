"""A store in which all nodes are equal, because they share a directory: leaderless.py HOST:PORT LAG_S

A node sees the first value of a key only LAG_S after another node has written it.
"""

import sys
import time
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

ADDRESS, LAG_S = sys.argv[1], float(sys.argv[2])


class Handler(BaseHTTPRequestHandler):
    protocol_version, wbufsize = "HTTP/1.1", -1

    def do_PUT(self):
        value = self.rfile.read(int(self.headers["Content-Length"])).decode()
        new, file = Path(uuid.uuid4().hex), Path(f"..{self.path}")
        new.write_text(f"{ADDRESS} {0 if file.exists() else time.time() + LAG_S} {value}", encoding="utf-8")
        new.replace(file)
        self.respond(200)

    def do_GET(self):
        if (file := Path(f"..{self.path}")).exists():
            writer, visible_s, value = file.read_text(encoding="utf-8").split()
            if writer == ADDRESS or time.time() >= float(visible_s):
                return self.respond(200, value)
        return self.respond(404)

    def respond(self, status, text=""):
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())


host, port = ADDRESS.split(":")
ThreadingHTTPServer((host, int(port)), Handler).serve_forever()
