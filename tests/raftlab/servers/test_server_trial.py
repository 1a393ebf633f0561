"""What `raftlab server check` says about a server that does not work with its description."""

from types import SimpleNamespace

import msgspec
import pytest

from raftlab.experiments.platform import ServerFailedError
from raftlab.servers.clients.drivers import REFUSED
from raftlab.servers.clients.responses import HttpResponse, ServerAnswer, understand
from raftlab.servers.server_yaml.addresses import NodeProgram
from raftlab.servers.server_yaml.server_format import Behavior, HttpClient, HttpRequest, ReadRequest
from raftlab.servers.smoke_test import first_operations
from raftlab.servers.smoke_test.first_operations import Trial, WrongNamesError

URL = "http://{node}/{key}"


class Clock:
    """A time that passes only while somebody sleeps."""

    def __init__(self):
        self.now_s = 0.0

    def monotonic(self):
        return self.now_s

    def sleep(self, time_s):
        self.now_s += time_s


@pytest.fixture
def clock(monkeypatch):
    clock = Clock()
    monkeypatch.setattr(first_operations, "time", clock)
    monkeypatch.setattr("raft_zmq.waiting.time", clock)
    return clock


def run_trial(folder, answer, check=None, **parts):
    """Try nodes that answer in this way to each operation. Returns the problem, and the trial."""
    nodes = [
        NodeProgram(name=name, command=("kv",), folder="", listens="", serves=f"{name}:1")
        for name in ("n1", "n2", "n3")
    ]
    cluster = SimpleNamespace(
        nodes=nodes,
        clients=SimpleNamespace(
            ask=lambda node, op, key, value, _: msgspec.structs.asdict(answer(node, op, key, value)),
            check=check,
        ),
        control=SimpleNamespace(ended=dict),
        behavior=Behavior(),
        start_s=0.0,
        address_fix="Check the placeholders.",
        unknown_names=(),
        proxy=SimpleNamespace(traffic=lambda: {"n1>n2": 1}),
        save=lambda: None,
        shortcuts=list,
        has_namespaces=False,
    )
    vars(cluster).update(parts)
    tried = Trial(cluster, folder, "")
    return tried.run(60.0), tried


class Store:
    """A server over HTTP. Only n1 executes operations; `rejects` is what the others answer."""

    def __init__(self, client, done, found, rejects, absent=(404, "")):
        self._client, self._done, self._found, self._rejects, self._absent = client, done, found, rejects, absent
        self._data = {}

    def answer(self, node, op, key, value):
        return understand(self._client, op, key, HttpResponse(1, *self._respond(node, op, key, value)))

    def _respond(self, node, op, key, value):
        if node != "n1":
            return self._rejects
        if op == "put":
            self._data[key] = value
            return self._done
        if key not in self._data:
            return self._absent
        return 200, self._found % self._data[key]


def rules(put=None, get=None, read="", **more):
    return HttpClient(put=HttpRequest(url=URL, done=put), get=ReadRequest(url=URL, done=get, read=read), **more)


OPENRAFT = {"done": (200, '{"Ok": {"index": 7}}'), "found": '{"Ok": {"value": "%s"}}', "absent": (200, '{"Ok": null}')}
FORWARD = 200, '{"Err": {"APIError": {"ForwardToLeader": {"leader_id": 1}}}}'


@pytest.mark.parametrize(
    ("client", "server", "proposed"),
    [
        (
            rules(read="Ok.value"),
            {**OPENRAFT, "rejects": FORWARD},
            [
                "According to server.yaml, this means success",
                "`put`: done: Ok.",
                "`client`: not_done: [ForwardToLeader]",
            ],
        ),
        (
            rules(put="Ok", read="Ok.value"),
            {**OPENRAFT, "rejects": FORWARD},
            ["n2 does not return a value that other nodes return", "done: Ok.", "not_done: [ForwardToLeader]"],
        ),
        (
            rules(put="ok", read="value"),
            {
                "done": (200, '{"ok": true, "error": null}'),
                "found": '{"ok": true, "error": null, "value": "%s"}',
                "rejects": (
                    200,
                    '{"ok": false, "error": "elsewhere", "hint": "please try again with another address"}',
                ),
                "absent": (200, '{"ok": true, "error": null}'),
            },
            ["not_done: [elsewhere]"],
        ),
        (
            rules(),
            {"done": (200, ""), "found": "%s", "rejects": (421, "")},
            [
                "n2 responded to a read with `status 421`, which server.yaml does not describe",
                "`client`: not_done: [421]",
            ],
        ),
        (
            rules(),
            {"done": (200, ""), "found": "%s", "rejects": (500, "I am not the leader")},
            ["`client`: not_done: [I am not the leader]"],
        ),
        (
            rules(not_done=(421,)),
            {"done": (303, "", "/k"), "found": "%s", "rejects": (421, "")},
            ["n1 executed a write and responded `status 303: redirect to /k`", "`put`: done: 303"],
        ),
        (
            rules(not_done=(421, 500)),
            {"done": (500, ""), "found": "%s", "rejects": (421, "")},
            ["No node executed a write. n1: status 500. n2 and n3: status 421."],
        ),
        (
            rules(not_done=(421,)),
            {"done": (200, ""), "found": "%s", "rejects": (421, ""), "absent": (400, "no such key")},
            ["n1 responded to a read of a missing key with `status 400: no such key`", "missing: [400]"],
        ),
        (
            rules(read="value", not_done=(421,)),
            {"done": (200, ""), "found": '{"v": "%s"}', "rejects": (421, "")},
            ["Reads return no value", '{"v": "check.'],
        ),
    ],
)
def test_answer_without_a_meaning_is_shown_with_the_missing_line(tmp_path, clock, client, server, proposed):
    problem, _ = run_trial(tmp_path, Store(client, **server).answer)
    assert [text for text in proposed if text not in problem] == [], problem


@pytest.mark.parametrize(
    ("client", "server"),
    [
        (rules(put="Ok", get="Ok", read="Ok.value", not_done=("ForwardToLeader",)), {**OPENRAFT, "rejects": FORWARD}),
        (rules(put=303, not_done=(421,)), {"done": (303, "", "/k"), "found": "%s", "rejects": (421, "")}),
    ],
)
def test_described_answers_are_accepted(tmp_path, clock, client, server):
    problem, tried = run_trial(tmp_path, Store(client, **server).answer)
    assert problem == ""
    assert tried.steps[:2] == ["n1 acknowledged a write", "n1 returned all values"]
    assert tried.steps[2].startswith("n2 and n3 referred the client to another node: status ")


def test_answers_that_cannot_be_done_before_are_notes(tmp_path, clock):
    """Followers answer reads, but reject writes with an error: the experiments can run with it."""
    data = {}

    def answer(node, op, key, value):
        if op == "put" and node != "n1":
            return ServerAnswer("unknown", text="", status=500)
        if op == "put":
            data[key] = value
        return ServerAnswer("ok", data.get(key) if op == "get" else None, status=200)

    problem, tried = run_trial(tmp_path, answer)
    assert problem == ""
    assert tried.notes == [
        "n2 and n3 responded to a write: status 500. This counts as an unknown outcome. "
        "If it means that the write was definitely not executed, add to `client`: not_done: [500]."
    ]


def test_first_answers_after_a_start_are_no_note(tmp_path, clock):
    """Here, the first write takes too long, because it creates a table."""
    data = {}

    def answer(_, op, key, value):
        if op == "put":
            data[key] = value
            if len(data) == 1:
                return ServerAnswer("unknown", text="no response in time", is_of_node=False)
        return ServerAnswer("ok", data.get(key) if op == "get" else None)

    problem, tried = run_trial(tmp_path, answer)
    assert (problem, tried.notes) == ("", [])


def test_wrong_value_is_reported_without_the_time_for_a_slow_start(tmp_path, clock):
    problem, _ = run_trial(tmp_path, lambda _, op, *__: ServerAnswer("ok", '{"v": 1}' if op == "get" else None))
    assert "found '{\"v\": 1}'. Correct `get`" in problem
    assert clock.now_s < 10


@pytest.mark.parametrize(("lag_s", "behavior"), [(2.0, Behavior()), (15.0, Behavior(recovery_timeout_s=20))])
def test_experiments_wait_until_all_nodes_have_the_data(tmp_path, clock, lag_s, behavior):
    """A node that copies each write late answers reads with old data. This is left to the experiments."""
    data = {}

    def answer(node, op, key, value):
        if op == "put":
            data[key] = value, clock.now_s
        found, at_s = data.get(key, (None, 0.0))
        is_known = op == "get" and (node == "n1" or clock.now_s > at_s + lag_s)
        return ServerAnswer("ok", found if is_known else None)

    assert run_trial(tmp_path, answer, behavior=behavior)[0] == ""
    assert clock.now_s > lag_s


def test_second_primary_at_the_start_is_not_blamed_on_the_description(tmp_path, clock):
    """Redis has one if its master starts late. It first lacks the other's writes, and then loses its own."""
    data = {"n1": {}, "n2": {}}

    def answer(node, op, key, value):
        if node == "n3" or (node == "n2" and clock.now_s > 12):
            return ServerAnswer("fail")
        if op == "put":
            data[node][key] = value
            return ServerAnswer("ok")
        return ServerAnswer("ok", data[node].get(key))

    problem, _ = run_trial(tmp_path, answer)

    assert problem == ""


def test_node_without_the_data_is_named(tmp_path, clock):
    data = {}

    def answer(node, op, key, value):
        if op == "put":
            data[key] = value
        return ServerAnswer("ok", data.get(key) if op == "get" and node != "n3" else None)

    problem, _ = run_trial(tmp_path, answer)
    assert problem.startswith("n3 does not return a value that other nodes return.")


def test_silent_server_is_reported_early_with_what_it_printed(tmp_path, clock, capsys):
    (tmp_path / "n1.out").write_text("2030-01-01T00:00:00Z listening on :8080\n")
    problem, _ = run_trial(tmp_path, lambda *_: ServerAnswer("fail", text=REFUSED))
    assert clock.now_s > 60, "some servers start slowly"
    early = capsys.readouterr().out
    assert ("placeholders" in early, "placeholders" in problem) == (False, True)
    for text in (problem, early):
        assert "The nodes must accept client connections at n1:1, n2:1 and n3:1." in text
        assert "n1 printed:\n    listening on :8080" in text


NO_LEADER = ServerAnswer("fail", text='{"ok":false}')


@pytest.mark.parametrize(
    ("error", "unknown_names"), [("unknown operation 7", ()), ("no existe: escribir", ("escribir", "leer"))]
)
def test_rejected_name_ends_the_wait(tmp_path, clock, error, unknown_names):
    def answer(node, *_):
        return ServerAnswer("unknown", text=error) if node == "n2" else NO_LEADER

    with pytest.raises(WrongNamesError, match="The nodes respond, but reject a name"):
        run_trial(tmp_path, answer, unknown_names=unknown_names)
    assert clock.now_s < 10


@pytest.mark.parametrize(
    "until_ready",
    [
        ServerAnswer("fail", text=REFUSED),
        NO_LEADER,
        ServerAnswer("unknown", text="escribir: unknown operation outcome"),
    ],
)
def test_server_may_take_long_to_listen_or_to_elect_a_leader(tmp_path, clock, until_ready):
    """Its code need not contain every name: this one treats whatever is not a write as a read."""
    store, _ = memory()

    def answer(*request):
        return store(*request) if clock.now_s > 50 else until_ready

    assert run_trial(tmp_path, answer, unknown_names=("leer",))[0] == ""


def test_short_election_after_a_slow_start_is_not_reported(tmp_path, clock, capsys):
    store, _ = memory()

    def answer(*request):
        return (
            store(*request)
            if clock.now_s > 22
            else NO_LEADER
            if clock.now_s > 20
            else ServerAnswer("fail", text=REFUSED)
        )

    assert run_trial(tmp_path, answer)[0] == ""
    assert "The nodes respond" not in capsys.readouterr().out


def test_rejection_without_a_reason_is_reported_early_with_the_likely_names(tmp_path, clock, capsys):
    def answer(*_):
        return NO_LEADER if clock.now_s > 8 else ServerAnswer("fail", text=REFUSED)

    problem, _ = run_trial(tmp_path, answer, unknown_names=("escribir", "leer"))

    assert "starts slowly" not in problem
    for text in (problem, capsys.readouterr().out):
        assert "The nodes respond" in text
        assert "it uses escribir and leer, which your Go code does not contain" in text


def memory(erases=False):
    """A store that all nodes share."""
    data = {}

    def answer(_, op, key, value):
        if op == "put":
            data[key] = value
        return ServerAnswer("ok", None if op == "put" else data.pop(key, None) if erases else data.get(key), status=200)

    return answer, data


def test_read_that_erases_its_key_is_a_lost_write(tmp_path, clock):
    with pytest.raises(ServerFailedError) as raised:
        run_trial(tmp_path, memory(erases=True)[0])
    assert raised.value.finding.id == "lost-write"
    assert "server.yaml" not in str(raised.value)


def test_values_that_are_gone_after_a_restart_are_lost_writes(tmp_path, clock):
    answer, data = memory()
    control = SimpleNamespace(ended=dict, end=lambda *_, **__: data.clear())
    _, tried = run_trial(tmp_path, answer, control=control, restart=list)
    with pytest.raises(ServerFailedError, match="in_memory: true") as raised:
        tried.restart(10.0)
    assert raised.value.finding.id == "lost-write"


def test_node_that_exits_has_crashed_only_if_it_had_worked(tmp_path, clock):
    (tmp_path / "n2.out").write_text("2030-01-01T00:00:00Z panic: concurrent map writes\n")
    control = SimpleNamespace(ended=lambda: {"n2": 2})
    with pytest.raises(ServerFailedError, match="panic: concurrent map writes") as raised:
        run_trial(tmp_path, memory()[0], control=control)
    assert (raised.value.finding.id, raised.value.finding.node) == ("node-crashed", "n2")
    problem, _ = run_trial(tmp_path, lambda *_: ServerAnswer("fail", text=REFUSED, is_of_node=False), control=control)
    assert "must keep running until it is stopped" in problem


def test_server_that_bypasses_the_proxy_can_be_tested(tmp_path, clock):
    problem, tried = run_trial(tmp_path, memory()[0], proxy=SimpleNamespace(traffic=dict))
    assert (problem, tried.uses_proxy, tried.notes) == ("", False, [first_operations.NO_PROXY])


@pytest.mark.parametrize(("ready_s", "problem"), [(15, ""), (99, "n3 fails the `ready` check: learner. If the server")])
def test_nothing_begins_before_all_nodes_are_ready(tmp_path, clock, ready_s, problem):
    def check(_, node):
        return "learner" if node == "n3" and clock.now_s < ready_s else ""

    found, _ = run_trial(tmp_path, memory()[0], check, behavior=Behavior(ready="is-voter"))
    assert found.startswith(problem) if problem else not found
    assert clock.now_s >= 15


@pytest.mark.parametrize(
    ("leaders", "problem"), [(["n2"], ""), (["n1", "n2"], "but it succeeds for 2"), ([], "but it succeeds for 0")]
)
def test_leader_must_name_one_node(tmp_path, clock, leaders, problem):
    def check(_, node):
        return "" if node in leaders else "follower"

    found, _ = run_trial(tmp_path, memory()[0], check, behavior=Behavior(leader="is-leader"))
    assert problem in found if problem else not found
