"""The lab's clients are never the reason why a run is inconclusive."""

import itertools
import socket
import threading
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from unittest.mock import MagicMock

import pytest

from raftlab import servers
from raftlab.experiments.platform import ServerFailedError
from raftlab.servers.clients import client, drivers, final_reads
from raftlab.servers.clients.client import ServerClient, ServerHistory, Setup
from raftlab.servers.clients.responses import ServerAnswer
from raftlab.servers.server_yaml import go_client_names
from raftlab.servers.server_yaml.server_format import HttpClient, ReadRequest, WriteRequest
from raftlab.servers.smoke_test.first_operations import some_lines
from raftlab.verdict.check import check_run
from raftlab.verdict.facts import Histories, Run
from raftlab.verdict.findings import NodeCrashed
from raftlab.verdict.reading.gather import gather
from tests.raftlab.verdict.histories import operation

URL = "http://{node}/{key}"
HTTP = HttpClient(put=WriteRequest(url=URL, method="PUT"), get=ReadRequest(url=URL), not_done=(421,))
NODES = ["n1", "n2", "n3"]
# Only its first process reaches a follower.
STICKY_CLIENT = """
if [ -e started ]; then ok=true; else ok=false; fi
touch started
while read -r _; do echo '{"ok":'$ok'}'; done
"""


@pytest.fixture
def history(tmp_path, monkeypatch):
    monkeypatch.setattr(client, "RETRY_S", 0)
    with closing(ServerHistory(tmp_path / "history.jsonl", set())) as found:
        yield found


def results_through_service(history, requests, address, count):
    with closing(ServerClient("c1", "service/kv", Setup({}, requests, {"service/kv": address}), history)) as caller:
        return [caller.execute("put", "k").result for _ in range(count)]


def test_client_leaves_a_follower_behind_a_cluster_ip_and_stays_with_the_leader(history):
    connections = itertools.count(1)

    class Pod(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def setup(self):
            super().setup()
            self.status = 200 if next(connections) == 2 else 421

        def do_PUT(self):
            self.send_response(self.status)
            self.send_header("Content-Length", "0")
            self.end_headers()

    with ThreadingHTTPServer(("127.0.0.1", 0), Pod) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        results = results_through_service(history, HTTP, f"127.0.0.1:{server.server_port}", 3)
        server.shutdown()

    assert results == ["fail", "ok", "ok"]


def test_client_reaches_every_pod_of_a_headless_service(history, monkeypatch):
    pods = [f"10.0.0.{number}" for number in range(5)]
    driver = MagicMock(**{"ask.return_value": ServerAnswer("fail")})
    monkeypatch.setattr(socket, "getaddrinfo", lambda *_: [("", (pod, 80)) for pod in pods])
    monkeypatch.setattr(Setup, "new_driver", lambda *_: driver)

    results_through_service(history, HTTP, "kv:80", 50)

    assert {call.args[0] for call in driver.ask.call_args_list} == {f"{pod}:80" for pod in pods}


def test_client_program_that_keeps_its_connection_is_restarted(history, monkeypatch):
    clock = MagicMock(monotonic=itertools.count(step=1.0).__next__)
    monkeypatch.setattr(drivers, "time", clock)

    results = results_through_service(history, ["sh", "-c", STICKY_CLIENT], "127.0.0.1:1", 12)

    assert (results[0], results[-1]) == ("fail", "ok")


class LaggingStore:
    """A driver and a clock. Only n1 serves reads, and they lag by 0.3 s."""

    def __init__(self):
        self.now_s, self.versions, self.lock = 1.0, [], threading.Lock()

    def sleep(self, time_s):
        with self.lock:
            self.now_s += time_s

    def monotonic(self):
        return self.now_s

    def ask(self, node, op, key, value, *_):
        self.sleep(0.001)
        if node != "n1":
            return ServerAnswer("fail")
        if op != "get":
            self.versions.append((self.now_s, key, value))
            return ServerAnswer("ok")

        seen = [value for at_s, own, value in self.versions if own == key and at_s < self.now_s - 0.3]
        return ServerAnswer("ok", "".join(seen) or None)

    def close(self):
        pass


@pytest.mark.parametrize("op", ["put", "append"])
def test_checker_accepts_the_final_reads(history, monkeypatch, op):
    store = LaggingStore()
    monkeypatch.setattr(final_reads, "time", store)
    monkeypatch.setattr(Setup, "new_driver", lambda *_: store)
    monkeypatch.setattr(history, "now_ns", lambda: int(store.now_s * 1e9))

    def new_client(name, home):
        return ServerClient(name, home, Setup({node: node for node in NODES}, HTTP), history)

    keys = [f"k{number}" for number in range(8)]
    writer = new_client("c1", "n1")
    for key in keys:
        writer.execute(op, key)
        writer.execute("get", key)
    final_reads.read_everything(new_client, NODES, keys, history.values if op == "put" else {})

    histories = gather(history.folder).histories
    assert check_run(Run(histories=histories, allows_stale_reads=True)).result == "passed"
    assert op == "put" or all(histories.final_state(key).reads for key in keys)


class StoreWithSlowFollower(LaggingStore):
    """Every node serves reads, but n3 has no data for the first 20 s."""

    def ask(self, node, op, key, value, *_):
        answer = super().ask("n1", op, key, value)
        return ServerAnswer("ok", None) if node == "n3" and self.now_s < 20 else answer


@pytest.mark.parametrize(("recovery_timeout_s", "result"), [(1, "inconclusive"), (30, "passed")])
def test_final_reads_wait_for_a_node_that_catches_up(history, monkeypatch, recovery_timeout_s, result):
    store = StoreWithSlowFollower()
    monkeypatch.setattr(final_reads, "time", store)
    monkeypatch.setattr(Setup, "new_driver", lambda *_: store)
    monkeypatch.setattr(history, "now_ns", lambda: int(store.now_s * 1e9))

    def new_client(name, home):
        return ServerClient(name, home, Setup({node: node for node in NODES}, HTTP), history)

    new_client("c1", "n1").execute("put", "k")
    final_reads.read_everything(new_client, ["n3", "n1", "n2"], ["k"], history.values, recovery_timeout_s)

    assert check_run(Run(histories=gather(history.folder).histories, allows_stale_reads=True)).result == result


@pytest.mark.parametrize("outputs", [{}, {"n1": Path("n1.out")}])
def test_stale_read_of_a_server_under_test_names_the_setting(outputs):
    operations = [
        operation("c1", 1, "put", 0, 1, value="v", node="n1"),
        operation("c1", 2, "get", 2, 3, output=None, node="n1"),
        operation("c1", 3, "get", 10**9, 10**9 + 1, output="v", node="n1"),
    ]
    (violation,) = check_run(Run(histories=Histories(operations), outputs=outputs)).violations
    assert ("stale_reads: true" in violation.usual_causes[-1]) == bool(outputs)


def test_panic_leads_the_finding_of_a_talkative_node(tmp_path):
    lines = [*["entry " * 500] * 40, "panic: index out of range", "main.send()", "\t/src/node.go:51 +0x4"]
    (tmp_path / "n1.out").write_text("".join(f"2030-01-01T00:00:00Z {line}\n" for line in lines))

    shown = str(ServerFailedError(NodeCrashed("n1", 2, tuple(some_lines(tmp_path / "n1.out"))))).splitlines()

    assert "panic: index out of range" in shown[2]
    assert max(map(len, shown)) < 1000


def test_name_of_the_go_client_that_the_server_lacks_is_reported():
    template = (Path(servers.__file__).parent / "templates/go-rpc/lab-client.go").read_text()
    assert go_client_names.warning([template]) == ""
    assert "it uses EsLider, which" in go_client_names.warning([template.replace("EsLider", "IsLeader")])


def test_names_that_the_user_has_adapted_are_not_reported(tmp_path):
    template = (Path(servers.__file__).parent / "templates/go-rpc/lab-client.go").read_text()
    (tmp_path / "lab-client.go").write_text(template.replace('"leer"', '"lectura"'))
    assert go_client_names.unknown_in(tmp_path) == [], "the server's code is elsewhere"

    (tmp_path / "server.go").write_text(template.replace('"leer"', '"lectura"').replace("escribir", "escritura"))
    assert go_client_names.unknown_in(tmp_path) == ["escribir"]
