"""cas, append and incr for other servers, and the other requests that server.yaml describes."""

import sys
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest
from msgspec import UNSET

from raft_zmq.errors import SettingsError
from raftlab.base.history import decode
from raftlab.servers.clients.client import ServerClient, ServerHistory, Setup
from raftlab.servers.clients.drivers import Http, run_check
from raftlab.servers.clients.final_reads import read_everything
from raftlab.servers.clients.responses import HttpResponse, ServerAnswer, understand
from raftlab.servers.server_yaml.reading import read_server
from raftlab.servers.server_yaml.server_format import (
    Compare,
    HttpClient,
    HttpRequest,
    IncrementRequest,
    ReadRequest,
    WriteRequest,
)
from raftlab.servers.smoke_test.other_operations import try_operations
from raftlab.verdict.linearizability import SearchOutcome, check_history

URL = "http://{node}/{key}"
# A client program with its own store. It applies the operation that its argument names twice.
STORE = """
import json, sys
data = {}
for request in map(json.loads, sys.stdin):
    op, key, value = request["op"], request["key"], request.get("value")
    reply = {"ok": True}
    for _ in range(1 + (op == sys.argv[1])):
        old = data.get(key)
        if op == "cas":
            reply["swapped"] = old == request["expected"]
        if op == "put" or reply.get("swapped"):
            data[key] = value
        elif op in ("append", "incr"):
            data[key] = (old or "") + value if op == "append" else (old or 0) + value
    print(json.dumps(reply | ({"value": data.get(key)} if op == "get" else {})), flush=True)
"""


def http(**requests):
    return HttpClient(put=WriteRequest(url=URL), get=ReadRequest(url=URL), not_done=(421,), **requests)


@pytest.mark.parametrize(
    ("cas", "status", "text", "meaning"),
    [
        (Compare(url=URL), 200, "", ("ok", True)),
        (Compare(url=URL), 412, "", ("ok", False)),
        (Compare(url=URL), 421, "", ("fail", None)),
        (Compare(url=URL), 500, "", ("unknown", None)),
        (Compare(url=URL, swapped="succeeded"), 200, '{"header": {}, "succeeded": true}', ("ok", True)),
        (Compare(url=URL, swapped="succeeded"), 200, '{"header": {}}', ("ok", False)),
        (Compare(url=URL, swapped="succeeded"), 503, '{"error": "timeout"}', ("unknown", None)),
    ],
)
def test_response_to_a_cas(cas, status, text, meaning):
    answer = understand(http(cas=cas), "cas", "k", HttpResponse(1, status, text))
    assert (answer.result, answer.swapped) == meaning


@pytest.mark.parametrize(
    ("read", "text", "meaning"),
    [(None, "OK", ("ok", None)), ("", "7", ("ok", "7")), ("n", '{"n": 7}', ("ok", "7")), ("", "OK", ("unknown", None))],
)
def test_response_to_an_increment(read, text, meaning):
    answer = understand(http(incr=IncrementRequest(url=URL, read=read)), "incr", "k", HttpResponse(1, 200, text))
    assert (answer.result, answer.value) == meaning


@pytest.mark.parametrize("twice", ["put", "cas", "append", "incr"])
def test_write_that_is_applied_twice_is_visible_unless_it_is_a_put(tmp_path, twice):
    history = ServerHistory(tmp_path / "history.jsonl", set())
    client = ServerClient("c1", "n1", Setup({"n1": "n1"}, [sys.executable, "-Sc", STORE, twice]), history)
    for op, key in (("put", "s"), ("cas", "s"), ("append", "a"), ("incr", "i")):
        client.execute(op, key)
        client.execute("get", key)
    client.close()
    history.close()
    operations = [decode(line) for line in history.path.read_text().splitlines()]
    assert {operation.result for operation in operations} == {"ok"}
    assert [operation.output for operation in operations if operation.op in ("append", "incr")] == [UNSET, UNSET]
    is_broken = any(verdict.outcome is SearchOutcome.NOT_LINEARIZABLE for verdict in check_history(operations))
    assert is_broken == (twice != "put")


@pytest.mark.parametrize(
    ("op", "swaps", "stored", "problem"),
    [
        ("cas", (True, False), "b1", ""),
        ("cas", (True, True), "b1", "the result should be False"),
        ("cas", (True, False), "c1", "should then have the value 'b1', but has 'c1'"),
        ("append", (None, None), "b1_", "should then have the value 'a1_b1_'"),
        ("incr", (None, None), "2", ""),
    ],
)
def test_wrong_description_is_found_before_the_experiments(op, swaps, stored, problem):
    results = iter(swaps)

    def ask(asked, *_):
        return ServerAnswer("ok", swapped=next(results) if asked == op else None)

    found = try_operations([op], "k", ask, lambda *_: stored)
    assert problem in found.text if problem else found is None


@pytest.fixture
def address():
    """A server that responds with a header of the request, and is ready for those who have the token."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200 if self.headers["Authorization"] == "token" else 401)
            self.end_headers()
            self.wfile.write(",".join(self.headers.get_all("Content-Type")).encode())

        def log_message(self, *_):
            pass

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield f"127.0.0.1:{server.server_port}"
        server.shutdown()


def test_headers_are_sent_and_replace_the_default(address):
    asker = Http(http(headers={"authorization": "token", "content-type": "application/cbor"}))
    assert asker.ask(address, "get", "k", "", 30.0).value == "application/cbor"
    asker.close()


def test_ready_is_a_request_or_a_command(address, tmp_path):
    request = HttpRequest(url="http://{node}/ready")
    assert run_check(request, address, {"Authorization": "token"}, tmp_path) == ""
    assert run_check(request, address, {}, tmp_path).startswith("status 401")
    command = ["sh", "-c", "test {node} = n1 || { echo learner; exit 1; }"]
    assert [run_check(command, node, {}, tmp_path) for node in ("n1", "n2")] == ["", "learner"]


HTTP = "client:\n  put: {url: 'http://{node}/{key}/{value}'}\n  get: {url: 'http://{node}/{key}'}\n"


@pytest.mark.parametrize(
    ("lines", "error"),
    [
        (HTTP + "  cas: {url: 'http://{node}/{key}/{value}'}", ":2: client: cas: no {expected}."),
        (HTTP + '  headers: {A: "b\\r\\nHost: c"}', ":2: client: headers: 'A' is not a valid HTTP header."),
        (HTTP + "  headers: {A: [b]}", "headers: expected a mapping"),
        (HTTP + "operations: [cas]", ":5: operations: applies only to client programs."),
        ("client: cat\noperations: [swap]", ":3: operations: expected a list of cas, append and incr, found swap."),
        ("client: cat\nready: {url: 'http://leader/'}", ":3: ready: no {node} in url."),
        ("client: cat\nready: ./absent {node}", ":3: ready: "),
        ("client: cat\nstart_timeout_s: 2m", ":3: start_timeout_s: expected a number of seconds"),
        ("client: cat\nlacks: [disks]", ":3: lacks: expected a list of failover, leader and snapshots, found disks."),
    ],
)
def test_mistake_in_the_file_is_named(tmp_path, lines, error):
    (file := tmp_path / "server.yaml").write_text(f"node: cat {{peers}}\n{lines}\n")
    with pytest.raises(SettingsError) as raised:
        read_server(file)
    assert error in str(raised.value)


def test_final_reads_go_to_every_node_that_serves(monkeypatch):
    monkeypatch.setattr("time.sleep", lambda _: None)
    asked = []

    class Reader:
        def __init__(self, *_):
            pass

        def ask(self, node, _, key):
            asked.append((node, key))
            return ServerAnswer("fail" if node == "n3" else "ok", "v")

        def close(self):
            pass

    keys = [f"k{number}" for number in range(600)]
    read_everything(Reader, ["n1", "n2", "n3"], keys, dict.fromkeys(keys, "v"))
    assert sorted(request for request in asked if request[0] != "n3") == sorted(
        (node, key) for node in ("n1", "n2") for key in keys
    )
    assert sum(node == "n3" for node, _ in asked) < 10
