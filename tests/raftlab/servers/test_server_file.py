"""server.yaml: what it says, and one clear error for each mistake."""

import shlex
import sys
from pathlib import Path

import pytest

from raft_zmq import old_files
from raft_zmq.errors import SettingsError
from raftlab.cli import raftlab
from raftlab.servers.command import KINDS
from raftlab.servers.server_yaml.node_commands import plan
from raftlab.servers.server_yaml.reading import STRUCTS, read_server
from raftlab.servers.server_yaml.wrapped_code import SOURCES
from tests import ROOT

CLIENT = "client: {put: {url: 'http://{node}/{key}/{value}'}, get: {url: 'http://{node}/{key}'}}"


def write(folder: Path, text: str) -> Path:
    (folder / "server.yaml").write_text(text)
    return folder / "server.yaml"


def planned(folder: Path, node: str, more: str = "", count: int = 3):
    server = read_server(write(folder, f"node: {node}\n{CLIENT}\n{more}"))
    return plan(server, folder, folder / "data", count)


@pytest.mark.parametrize(
    ("text", "error"),
    [
        ("node: [1]\nclient: cat", ":1: node: expected a command"),
        ("node: cat {peers}", ":1: Object missing required field `client`"),
        ("node: cat {peers}\nclient: cat\ncolor: 1", ":3: unknown field color. Allowed: client, "),
        (
            "node: cat {peers}\nclient:\n  put: {url: ftp://x}",
            ":3: url: expected a URL that starts with http:// or https://",
        ),
        ("node: cat {peers}\nclient: {put: {url: 'http://x'}}", "missing required field `get`"),
        ("node: cat {peer}\nclient: cat", ":1: node: unknown placeholder {peer}. Known: {i}"),
        ("node: cat\nclient: cat", ":1: node: no list of nodes. Add {peers}"),
        ("node: cat {others}\nclient: cat", ":1: node: no address to listen on. Add {listen}"),
        ("node: cat {peers}\nclient: cat\npeer: '{peer}/{port}'", ":3: peer: unknown placeholder {port}. Known: {i}"),
        ("node: cat {port} {clients}\nclient: cat\npeer: 'x{peer}'", ":3: peer: has no effect without {peers}"),
        ("node: cat --id\xa0{i} {peers}\nclient: cat", ":1: node: a no-break space (U+00A0) after --id. Replace it"),
        ("client: cat\nnode: cat {peers} > log", ":2: node: > needs a shell. Write: sh -c"),
        (
            "node: cat {peers}\nclient: {put: {url: 'http://x/{key}'}, get: {url: 'http://{node}/{key}'}}",
            ":2: client: put: no {node} in url.",
        ),
        (
            "node: cat {peers}\nclient: {put: {url: 'http://{node}/{key}'}, get: {url: 'http://{node}/{key}'}}",
            ":2: client: put: no {value}. Add it to url or body.",
        ),
        (
            "node: cat {peers}\nclient: {put: {url: 'http://{node}/{Key}/{key}/{value}'}, get: {url: 'http://{node}/{key}'}}",
            ":2: client: put: unknown placeholder {Key} in url. Known: {node}, {key}, {value}.",
        ),
        (
            "node: cat {peers}\nclient: {put: {url: http://{node}/}}",
            "Put strings that contain braces in straight quotes.",
        ),
        (
            "node: cat {peers}\nclient: {put: {url: “http://{node}/{key}”}}",
            "Put strings that contain braces in straight quotes.",
        ),
        ("node: cat {peers}\nclient: cat\nclient: cp", ":3: not valid YAML: 'client' appears twice, first on line 2."),
        ("node: cat kv.py {peers}\nclient: cat", "kv.py does not exist. Correct the path."),
        ("", "is empty. `raftlab server new FILE` writes an example."),
        ("node: cat {peers}\nclient: ''", ":2: client: no program. Specify the command"),
        ("node: PEERS={peers}\nclient: cat", ":1: node: no program. Specify the command"),
        ("node: cat '{peers}\nclient: cat", ":1: node: No closing quotation. Close the quotes."),
        ("node: ./kv {peers}\nclient: cat", "kv does not exist. Build it first"),
        ("node: server.yaml {peers}\nclient: cat", "server.yaml is not on PATH. Write ./server.yaml."),
        ("node: ./server.yaml {peers}\nclient: cat", "server.yaml is not executable. Run: chmod +x"),
        ("node: cat {peers}\nclient: cat\nnodes: 0", ":3: nodes: expected a number from 1 to 9, found 0"),
    ],
)
def test_mistake_is_named_with_its_line(tmp_path, text, error):
    with pytest.raises(SettingsError) as raised:
        read_server(write(tmp_path, text))
    assert error in str(raised.value)
    assert "\n" not in str(raised.value)


def test_number_in_quotes_is_read(tmp_path):
    (tmp_path / "server.yaml").write_text("node: cat {peers}\nclient: cat\nnodes: '3'\n")
    assert read_server(tmp_path / "server.yaml").nodes == 3


@pytest.mark.parametrize("word", ["--require=/opt/trace.js", "-javaagent:agent.jar", "a.jar:b.jar", "/app/kv.py"])
def test_options_and_absolute_paths_are_no_scripts_in_the_folder(tmp_path, word):
    assert read_server(write(tmp_path, f"node: cat {word} {{peers}}\nclient: cat")).node.split()[1] == word


def test_each_node_has_its_own_list(tmp_path):
    nodes, links = planned(tmp_path, "cat raft-{i} {peers}")
    lists = [node.command[2:] for node in nodes]
    assert [node.command[1] for node in nodes] == ["raft-0", "raft-1", "raft-2"]
    for number, node in enumerate(nodes):
        assert lists[number][number] == node.listens == node.serves
    addresses = {f"127.0.0.1:{link.port}": (link.sender, link.to) for link in links}
    assert [addresses.get(entry) for entry in lists[0]] == [None, ("n1", "n2"), ("n1", "n3")]
    assert len(links) == 6


def test_ports_and_numbers_from_one(tmp_path):
    nodes, _ = planned(
        tmp_path, "cat --id {number} --port {port} --http {client_port} {peers}", 'peer: "{number}@{peer}"'
    )
    for number, node in enumerate(nodes, start=1):
        _, _, own, _, port, _, client_port, *peers = node.command
        assert (own, f"127.0.0.1:{port}", f"127.0.0.1:{client_port}") == (str(number), node.listens, node.serves)
        assert port != client_port
        assert [peer[:2] for peer in peers] == ["1@", "2@", "3@"]


def test_environment_variables_before_the_program(tmp_path):
    (tmp_path / "kv.js").touch()
    nodes, _ = planned(tmp_path, "PORT={port} PEERS={peers} cat kv.js", 'between: ","')
    env, port, peers, _, script = nodes[0].command
    assert (env, f"127.0.0.1:{port.removeprefix('PORT=')}") == ("env", nodes[0].listens)
    assert peers.startswith(f"PEERS={nodes[0].listens},")
    assert script == str(tmp_path / "kv.js")


def test_shell_command_with_a_variable(tmp_path):
    nodes, _ = planned(tmp_path, "sh -c 'PORT={port} exec cat {peers}'")
    assert nodes[0].command[2].startswith("PORT=")


def test_all_nodes_have_the_same_cluster(tmp_path):
    nodes, links = planned(
        tmp_path, "cat {listen} {advertise} {cluster} {client}", 'peer: "{name}=http://{peer}"\nbetween: ","'
    )
    (cluster,) = {node.command[3] for node in nodes}
    assert cluster == ",".join(f"{link.to}=http://127.0.0.1:{link.port}" for link in links)
    assert {node.command[2] for node in nodes} == {f"127.0.0.1:{link.port}" for link in links}
    assert all(node.command[4] == node.serves != node.listens for node in nodes)


def test_several_ports_between_nodes(tmp_path):
    """As ZooKeeper has them: each node has a second port, to which the others come through the proxy too."""
    nodes, links = planned(
        tmp_path, "cat {listen} {port2} {advertise} {cluster} {clients}", 'peer: "{peer}:{peer_port2}"\nbetween: ","'
    )
    ports = {name: [link.port for link in links if link.to == name] for name in ("n1", "n2", "n3")}
    for node in nodes:
        _, listen, port2, advertise, cluster, clients = node.command
        assert (listen, f"127.0.0.1:{port2}") == (node.listens, *node.further)
        assert advertise == f"127.0.0.1:{ports[node.name][0]}"
        assert cluster == ",".join(f"127.0.0.1:{first}:{second}" for first, second in ports.values())
        assert clients == ",".join(node.serves for node in nodes)


def test_both_kinds_of_lists_in_one_command(tmp_path):
    nodes, links = planned(tmp_path, "cat {peers} {cluster}", 'between: ","')
    assert len({node.command[1] for node in nodes}) == 3
    assert len({node.command[2] for node in nodes}) == 1
    assert len(links) == 9


def test_paths_within_words_and_links_to_programs(tmp_path):
    """A link to Python is not followed: beside it are the modules of its environment."""
    (tmp_path / "bin").mkdir()
    (tmp_path / "bin" / "python").symlink_to(sys.executable)
    for name in ("kv.yaml", "kv.jar", "gson.jar"):
        (tmp_path / name).touch()
    nodes, _ = planned(
        tmp_path,
        "CONF=kv.yaml nice bin/python --config=kv.yaml -cp kv.jar:gson.jar "
        "--data=bin --at={listen} {folder}/kv.jar {peers}",
    )
    env, conf, _, python, config, _, jars, data, listen, jar = nodes[0].command[:10]
    assert (env, conf, python) == ("env", f"CONF={tmp_path}/kv.yaml", f"{tmp_path}/bin/python")
    assert (config, jars) == (f"--config={tmp_path}/kv.yaml", f"{tmp_path}/kv.jar:{tmp_path}/gson.jar")
    assert (data, listen, jar) == ("--data=bin", f"--at={nodes[0].listens}", f"{tmp_path}/kv.jar")


def test_first_word_can_begin_with_the_folder(tmp_path):
    (tmp_path / "kv").write_text("#!/bin/sh\n")
    (tmp_path / "kv").chmod(0o755)
    assert planned(tmp_path, "'\"{folder}/kv\" {peers}'")[0][0].command[0] == f"{tmp_path}/kv"


def test_long_script_is_no_path(tmp_path):
    assert len(planned(tmp_path, f"sh -c '{'echo .; ' * 100}' {{peers}}")[0]) == 3


def test_texts_with_spaces_stay_one_argument(tmp_path):
    folder = tmp_path / "my server"
    folder.mkdir()
    (folder / "kv.py").touch()
    nodes, _ = planned(folder, "python3 kv.py 'a b' --dir={data} 'sh {peers}' {peers}", count=2)
    file, text, data, joined, *peers = nodes[0].command[1:]
    assert (file, text, data) == (str(folder / "kv.py"), "a b", f"--dir={folder}/data/n1")
    assert joined == f"sh {' '.join(peers)}"
    assert len(peers) == 2


@pytest.mark.parametrize("like", [[], *(["--like", kind] for kind in KINDS if kind not in SOURCES)])
def test_new_file_is_valid(tmp_path, monkeypatch, like):
    monkeypatch.chdir(tmp_path)
    raftlab.main(["server", "new", *like], standalone_mode=False)
    for name in ("my-server", "srvraft", "lab-client", "etcd", "nats-server", "raftexample"):
        (tmp_path / name).write_text("#!/bin/sh\n")
        (tmp_path / name).chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    server = read_server(Path("server.yaml"))
    assert len(plan(server, tmp_path, tmp_path, 3)[0]) == 3
    with pytest.raises(SettingsError, match="already exists"):
        raftlab.main(["server", "new", *like], standalone_mode=False)


@pytest.mark.slow
def test_check_says_why_a_node_ended(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    code = "import sys; print('expected --port' + 40 * '\\nusage'); sys.exit(3)"
    write(tmp_path, f'node: {shlex.quote(sys.executable)} -c "{code}" {{peers}}\n{CLIENT}')
    with pytest.raises(Exception, match=r"n\d exited with code 3[^$]*expected --port"):
        raftlab.main(["server", "check"], standalone_mode=False)


@pytest.mark.parametrize("folder", ["reference", "es"])
def test_reference_explains_each_field(folder):
    text = (ROOT / "docs" / folder / "server-file.md").read_text(encoding="utf-8")
    fields = {name for mapping in STRUCTS.values() for name in mapping.__struct_fields__}
    assert {name for name in fields if f"{name}:" not in text} == set()


def test_fields_of_earlier_files_are_accepted_with_a_warning(tmp_path):
    client = CLIENT.replace("{value}'}", "{value}', read: value, missing: [404]}")
    old_files.warn.cache_clear()
    with pytest.warns(FutureWarning, match=":2: `read` and `missing` have an effect only in `get`"):
        assert read_server(write(tmp_path, f"node: cat {{peers}}\n{client}")).client.put.url


def test_target_beyond_the_nodes_of_the_server_is_rejected(tmp_path):
    file = write(tmp_path, "node: cat {peers}\nclient: cat\nnodes: 3")
    five = tmp_path / "five.yaml"
    five.write_text("{name: five, lesson: x, nodes: 5, steps: [{action: kill, target: n5}], expect: {lost_writes: 0}}")
    with pytest.raises(SettingsError, match="target n5 is not one of the 3 nodes"):
        raftlab.main(["experiment", "run", str(five), "--server", str(file)], standalone_mode=False)
