"""What the node accepts from a program in any language, and how it explains the rest. The programs are scripts."""

import contextlib
import json
import shlex
import signal

import pytest

from raftlab.learning import Entry
from raftlab.learning.lessons.solo import Solo
from raftlab.learning.runtime import processes
from raftlab.learning.runtime.exits import explain_exit
from raftlab.learning.runtime.processes import ProgramHost
from raftlab.learning.runtime.program import ProgramError

STATE = {"role": "follower", "current_term": 0, "voted_for": "", "commit_index": 0, "peers": []}
HEARTBEAT = {"type": "AppendEntries", "term": 1, "prev_log_index": 0, "prev_log_term": 0, "leader_commit": 0}


def echo(line):
    return f"printf '%s\\n' {shlex.quote(line)}"


def respond(**fields):
    return echo(json.dumps(STATE | fields))


def append(command):
    return respond(append=[{"index": 1, "term": 1, "command": command}])


def send(message):
    return respond(actions=[{"type": "send", "to": "n2", "message": message}])


@pytest.fixture
def on_timer(tmp_path, monkeypatch):
    """Return the response and the printed output of a program that runs this script for a timer event."""

    def run(script, timeout_s=processes.RESPONSE_S_MAX, free=False):
        file = tmp_path / "my_raft"
        file.write_text(f"#!/bin/sh\nread line\n{respond()}\nread line || exit\n{script}\n")
        file.chmod(0o755)
        printed = []
        with contextlib.closing(ProgramHost(file, is_class=False, free=free)) as host:
            server = host.start_server(False, printed.append)
            server.ask({"type": "start"})
            monkeypatch.setattr(processes, "RESPONSE_S_MAX", timeout_s)
            return server.ask({"type": "timer"}), "".join(printed)

    return run


def test_null_is_an_empty_list_or_no_vote(on_timer):
    response, _ = on_timer(respond(**dict.fromkeys(("voted_for", "peers", "append", "log", "actions", "handles"))))
    assert (response.voted_for, response.log) == ("", None)
    assert response.peers == response.append == response.actions == response.handles == []


def test_empty_log_is_no_change(tmp_path):
    file = tmp_path / "my_raft"
    file.write_text(f"#!/bin/sh\nwhile read line; do {respond(log=[])}; done\n")
    file.chmod(0o755)
    with contextlib.closing(ProgramHost(file, is_class=False)) as host:
        server = Solo(host.program, save_always=True, starts_timer=False)
        server.start()
    assert [entry.index for entry in server.raft.log] == [0]


def test_empty_command_is_a_no_op_wherever_an_entry_is(on_timer):
    commands = (None, "", [], {}, {"type": "Buffer", "data": []})
    entries = [{"index": 1, "term": 1, "command": command} for command in commands]
    actions = [{"type": "send", "to": "n2", "message": HEARTBEAT | {"entries": entries}}]
    response, _ = on_timer(respond(append=entries, log=entries, actions=actions))
    assert response.append == response.log == list(response.actions[0].message.entries) == [Entry(1, 1)] * 5


@pytest.mark.parametrize(
    ("script", "problem"),
    [
        (append("no-op"), r'append\[0\].command.*For a no-op, use ""'),
        (append({"noop": True}), 'For a no-op, use ""'),
        (echo('{"role":"leader","append":[{"command":[B@1b6d3586}]}'), 'For a no-op, use ""'),
        # JavaScript writes NaN as null, so a default would hide a mistake.
        (send({"type": "AppendReply", "term": 1, "success": True, "match_index": None}), "got `null`.*match_index"),
        (respond(actions=[None], append=7), "invalid response"),
        (f"printf voting; {respond()}", "Found: voting.*standard error"),
        (echo('{"role":"leader"}'), "standard error"),
    ],
)
def test_ambiguous_response_is_explained(script, problem, on_timer):
    with pytest.raises(ProgramError, match=problem):
        on_timer(script)


def test_other_lines_on_standard_output_are_printed_output(on_timer):
    lines = ["voting", "", "{0 0 [34 34]}", '{"type":"VoteReply","term":1}', "Stack: []", "7", "{ role: 'leader' }"]
    response, printed = on_timer("\n".join([*map(echo, lines), respond(current_term=4)]))
    assert (response.current_term, printed.splitlines()) == (4, lines)


def test_real_node_passes_printed_lines_on(on_timer, capfd):
    on_timer(f"echo voting; {respond()}", free=True)
    assert capfd.readouterr().err == "voting\n"


@pytest.mark.parametrize("script", ["sleep 100", "yes", "yes >&2"])
def test_program_that_has_responded_before_is_not_told_to_flush(script, on_timer):
    with pytest.raises(ProgramError, match=r"infinite loop.*`timer` event") as raised:
        on_timer(script, timeout_s=0.1)
    assert "flush" not in str(raised.value)


@pytest.mark.parametrize(
    ("script", "problem", "names_limits"),
    [
        ("exit 0", "exit code was 0.*encode", False),
        ("exit 3", r"exit code was 3\.$", False),
        ("kill -SEGV $$", "signal 11", False),
        ("echo voting >&2; kill -KILL $$", "signal 9", True),
    ],
)
def test_limits_are_named_only_if_they_can_have_ended_the_program(script, problem, names_limits, on_timer):
    with pytest.raises(ProgramError, match=problem) as raised:
        on_timer(script)
    assert ("CPU time" in str(raised.value)) == names_limits


def test_signal_of_the_cpu_limit_is_explained():
    assert "CPU time" in explain_exit(-signal.SIGXCPU, "", "my_raft")


@pytest.mark.parametrize(("code", "problem"), [(2, "crashed at my_raft.go:7: no leader"), (0, "exit code was 0")])
def test_printed_trace_is_a_crash_only_if_the_program_failed(code, problem):
    assert problem in explain_exit(code, "panic: no leader\n\tmy_raft.go:7\n", "my_raft")
