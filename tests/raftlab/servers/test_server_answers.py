"""What the clients of a foreign server make of its answers."""

import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

from raftlab.servers.clients.drivers import REFUSED, Http, ProgramDriver
from raftlab.servers.clients.responses import HttpResponse, ServerAnswer, understand, value_at
from raftlab.servers.command import TEMPLATES
from raftlab.servers.server_yaml.server_format import HttpClient, HttpRequest, ReadRequest
from tests.support.ports import free_port

# Answers each line as its value says; "die" ends the program, "hang" never answers.
PROGRAM = """
import json, sys, time
for line in sys.stdin:
    request = json.loads(line)
    value = request.get("value", request["key"])
    if value == "die": sys.exit()
    if value == "hang": time.sleep(60)
    print(value, flush=True)
"""


class Echo(BaseHTTPRequestHandler):
    """GET /404/text answers with this status and text, /type/ with the type of the body."""

    protocol_version, wbufsize = "HTTP/1.1", -1

    def do_GET(self):
        self.rfile.read(int(self.headers["Content-Length"] or 0))
        _, status, text = self.path.split("/", 2)
        if status == "type":
            status, text = "200", self.headers["Content-Type"]
        self.send_response(int(status))
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    do_PUT = do_POST = do_GET

    def log_message(self, *_):
        pass


@pytest.fixture
def address():
    with ThreadingHTTPServer(("127.0.0.1", 0), Echo) as server:
        threading.Thread(target=server.serve_forever).start()
        yield f"127.0.0.1:{server.server_port}"
        server.shutdown()


@pytest.fixture
def program(tmp_path):
    program = ProgramDriver([sys.executable, "-c", PROGRAM], tmp_path)
    yield program
    program.close()


@pytest.mark.parametrize(
    ("printed", "answer"),
    [
        ('{"ok": true, "value": "x"}', ("ok", "x")),
        ('{"ok": true, "value": ""}', ("ok", None)),  # programs in Go have no other missing text
        ('{"ok": false}', ("fail", None)),
        ('{"error": "broken pipe"}', ("unknown", None)),
        ("panic", ("unknown", None)),
    ],
)
def test_line_of_a_program_is_an_answer(program, printed, answer):
    assert program.ask("node", "put", "k", printed, 30.0) == ServerAnswer(*answer, text=printed)


def test_program_that_ended_is_started_again(program):
    assert program.ask("node", "put", "k", "die", 30.0).said == "the client program exited"
    assert program.ask("node", "put", "k", '{"ok": true}', 30.0).result == "ok"


def test_program_in_python_does_not_need_to_flush(tmp_path, monkeypatch):
    monkeypatch.delenv("PYTHONUNBUFFERED", raising=False)
    program = ProgramDriver([sys.executable, "-c", PROGRAM.replace(", flush=True", "")], tmp_path)
    assert program.ask("node", "put", "k", '{"ok": true}', 30.0).result == "ok"
    program.close()


def test_program_that_hangs_is_replaced(program):
    assert program.ask("node", "get", '{"ok": true}', "", 30.0).result == "ok", "it has started"
    late = program.ask("node", "get", "hang", "", 0.2)
    assert (late.result, late.said, late.is_of_node) == ("unknown", "no response in time", False)
    assert program.ask("node", "get", '{"ok": true}', "", 30.0).result == "ok"


def client(put="", get="", **more):
    """The rules of server.yaml; `put` and `get` are the places in JSON that their answers have."""
    url = "http://{node}/{key}"
    return HttpClient(put=HttpRequest(url=url, done=put or None), get=ReadRequest(url=url, done=get or None, **more))


@pytest.mark.parametrize(
    ("op", "response", "result"),
    [
        ("get", (200, "x"), ("ok", "x")),
        ("get", (200, ""), ("ok", None)),
        ("get", (200, "null"), ("ok", None)),
        ("get", (404, "no such key"), ("ok", None)),
        ("put", (404, "no such path"), ("unknown", None)),
        ("put", (204, ""), ("ok", None)),
        ("put", (202, "accepted, but not done yet"), ("unknown", None)),
        ("put", (421, ""), ("fail", None)),
        ("put", (503, "busy"), ("unknown", None)),
        ("put", (500, "I am not the leader"), ("fail", None)),
        ("put", (307, "", "/k"), ("fail", None)),
        ("put", (302, "", "http://10.0.0.2:5002/k"), ("fail", None)),
        ("put", (302, ""), ("fail", None)),
        ("put", (303, "", "/k"), ("unknown", None)),  # browsers get this answer after a request that was done
        ("put", (303, "", "http://localhost:5001/k"), ("unknown", None)),
    ],
)
def test_response_over_http_has_a_meaning(op, response, result):
    rules = HttpClient(put=client().put, get=client().get, not_done=(421, "not the leader"))
    answer = understand(rules, op, "k", HttpResponse(5001, *response))
    assert (answer.result, answer.value) == result


@pytest.mark.parametrize(
    ("done", "response", "result"),
    [
        ("Ok", (200, '{"Ok": {"index": 7}}'), "ok"),
        ("Ok", (200, '{"Err": "timeout"}'), "unknown"),
        ("ok", (500, '{"ok": true}'), "ok"),  # whatever the status
        ("ok", (200, '{"ok": false}'), "unknown"),
        ("Ok=null", (200, '{"Ok": null}'), "ok"),
        ("code=0", (200, '{"code": 0}'), "ok"),
        ("code=0", (200, '{"code": 10}'), "unknown"),
        ("state.name=done", (200, '{"state": {"name": "done"}}'), "ok"),
        ("STORED", (200, "STORED\r\n"), "ok"),
        ("STORED", (200, "SERVER_ERROR"), "unknown"),
        (303, (303, "", "/k"), "ok"),
        (303, (200, "form"), "unknown"),
    ],
)
def test_file_says_what_a_done_write_answers(done, response, result):
    assert understand(client(put=done), "put", "k", HttpResponse(5001, *response)).result == result


def test_error_with_status_200_is_no_missing_key():
    rules = client(get="Ok", read="Ok.value", missing=("no such key",))
    answers = [
        understand(rules, "get", "k", HttpResponse(5001, 200, text))
        for text in (
            '{"Ok": {"value": "x"}}',
            '{"Ok": {"value": null}}',
            '{"Err": "no such key"}',
            '{"Err": "timeout"}',
        )
    ]
    assert [(answer.result, answer.value) for answer in answers] == [
        ("ok", "x"),
        ("ok", None),
        ("ok", None),
        ("unknown", None),
    ]


def test_value_can_be_below_its_key():
    rules = client(read="{key}")
    assert understand(rules, "get", "k1", HttpResponse(5001, 200, '{"k1": "x"}')).value == "x"


def test_answer_is_kept_as_the_node_gave_it(address):
    request = ReadRequest(url="http://{node}/503/{key}")
    http = Http(HttpClient(put=request, get=request))
    assert http.ask(address, "get", "busy", "", 30.0).said == "status 503: busy"
    http.close()


@pytest.mark.parametrize(
    ("body", "kind"),
    [
        ("{value}", "text/plain"),
        ('{"value": "{value}"}', "application/json"),
        ('"{value}"', "application/json"),
        ("key={key}&value={value}", "application/x-www-form-urlencoded"),
    ],
)
def test_body_has_the_type_that_servers_expect(address, body, kind):
    request = ReadRequest(url="http://{node}/type/{key}", body=body)
    http = Http(HttpClient(put=request, get=request))
    assert http.ask(address, "get", "k", "v", 30.0).value == kind
    http.close()


def test_refused_connection_is_not_done():
    http = Http(client())
    answer = http.ask(f"127.0.0.1:{free_port()}", "put", "k", "v", 30.0)
    assert (answer.result, answer.said) == ("fail", REFUSED)


@pytest.mark.parametrize(
    ("place", "text", "value"),
    [
        ("", " plain \n", "plain"),
        ("", '"a text in JSON"\n', "a text in JSON"),
        ("kvs.0.value|base64", '{"kvs": [{"value": "eA=="}]}', "x"),
        ("kvs.0.value|base64", '{"header": {}}', None),
        ("kvs.1.value", '{"kvs": []}', None),
        ("count", '{"count": 3}', "3"),
    ],
)
def test_value_is_found_at_its_place(place, text, value):
    assert value_at(place, text) == value


def test_response_that_is_not_json_is_named():
    with pytest.raises(ValueError, match="not JSON"):
        value_at("value", "<html>")


@pytest.mark.parametrize("client", sorted(TEMPLATES.glob("*/*-client.py")), ids=lambda path: path.name)
def test_written_client_reports_a_closed_port(tmp_path, client):
    """Otherwise, a node that never listens again would count as one that answers."""
    program = ProgramDriver([sys.executable, str(client)], tmp_path)
    try:
        assert program.ask(f"127.0.0.1:{free_port()}", "get", "k", "", 30.0).text == REFUSED
    finally:
        program.close()
