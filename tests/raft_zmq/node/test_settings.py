"""Settings that only go together within limits."""

import pytest

from raft_zmq.cli.node import run
from raft_zmq.cli.node_config import config_beside_node
from raft_zmq.core.membership import Member
from raft_zmq.errors import SettingsError
from raft_zmq.settings import load, parse_members
from tests.raft_zmq.lone_node import lone_node


@pytest.mark.parametrize(("heartbeat_s", "shortest_s"), [(0.05, 0.15), (0.1, 0.3), (0.075, 0.225)])
def test_three_heartbeats_are_just_enough(tmp_path, heartbeat_s, shortest_s):
    """and 3 x 0.05 is 0.15, although not in binary floating point"""
    timing = {"heartbeat_interval_s": heartbeat_s, "election_timeout_s_min": shortest_s}
    settings = load(lone_node(tmp_path, **timing), {})
    assert settings.election_timeout_s_min == shortest_s
    with pytest.raises(SettingsError, match=f"3 x heartbeat_interval_s = {shortest_s:g}, found"):
        load(
            lone_node(tmp_path, **timing, election_timeout_s_max=0.9) | {"election_timeout_s_min": shortest_s - 1e-6},
            {},
        )


@pytest.mark.parametrize("mistake", ["log_level: loud", "no_such_setting: 1", "heartbeat_interval_s: 9"])
def test_raftctl_works_beside_a_node_whose_file_got_a_mistake(tmp_path, mistake):
    """Kubernetes also changes the file of running nodes, and operators then need `raftctl status` in their pods."""
    file = tmp_path / "raft.yaml"
    file.write_text(f"cluster_id: shop\nauth: none\nmembers: n1=host:6001:6000\n{mistake}")
    with pytest.raises(SettingsError, match=mistake.partition(":")[0]):
        load({}, {}, file)
    found = config_beside_node(file)
    assert (found.cluster_id, [endpoint.address for endpoint in found.endpoints]) == ("shop", ["host:6000"])


@pytest.mark.parametrize("host", ["http://n4", "n4/x", "n 4", "", "n4?", "[::1", "n4:7", "[10.0.0.1]", "-n4", "_n4"])
def test_member_without_a_valid_address_is_rejected(host):
    """it would go into the membership, and with that to every node and client"""
    with pytest.raises(SettingsError, match="members: expected id=host:peer_port:client_port, found 'n4="):
        parse_members(f"n4={host}:6001:6000")


@pytest.mark.parametrize(
    "host",
    [
        "n4",
        "raft-0.raft-headless.raft.svc.cluster.local",
        "10.0.0.1",
        "[::1]",
        "::1",
        "n_4",
        "fe80::1%eth0",
        "n4.",
    ],
)
def test_hosts_are_names_and_addresses(host):
    (member,) = parse_members(f"n4={host}:6001:6000")
    assert (member.peer_address, member.client_address) == (f"{host}:6001", f"{host}:6000")


def test_check_config_reports_an_invalid_setting(tmp_path, capsys):
    file = tmp_path / "raft.yaml"
    file.write_text("auth: none\nmembers: n1=host:6001:6000\nheartbeat_interval_s: 0.05\n")
    arguments = ["--config", str(file), "--node-id", "n1", "--data-dir", str(tmp_path / "data"), "--check-config"]
    run.main(arguments, standalone_mode=False)
    assert capsys.readouterr().out == "The settings are valid.\n"
    with pytest.raises(SettingsError, match="election_timeout_s_min"):
        run.main([*arguments, "--heartbeat-interval-s", "0.4"], standalone_mode=False)
    assert not (tmp_path / "data").exists()


@pytest.mark.parametrize(
    ("setting", "error"),
    [
        ({"address": "0.0.0.0"}, "address: other nodes cannot connect to 0.0.0.0"),
        ({"address": "[::]"}, "address: other nodes cannot connect to [::]"),
        ({"members": "n1=0.0.0.0:6001:6000,n2=b:6001:6000"}, "members: other nodes cannot connect to 0.0.0.0"),
        ({"address": "http://a"}, "address: expected a host name or IP address, found 'http://a'"),
        ({"address": "a:6001"}, "address: expected a host name or IP address, found 'a:6001'"),
        ({"members": "n1=a:6001:6000,n2=a:6001:7000"}, "members: n1 and n2 both use a:6001"),
        ({"members": "n1=a:6001:6000,n2=A:7001:6001"}, "members: n1 and n2 both use a:6001"),
        ({"members": "n1=a:6001:6001"}, "members: n1 uses a:6001 for both peers and clients"),
    ],
    ids=str,
)
def test_addresses_that_nobody_can_reach_are_rejected(setting, error):
    with pytest.raises(SettingsError) as raised:
        load({"node_id": "n1", "auth": "none", "members": "n1=a:6001:6000,n2=b:6001:6000"} | setting, {})
    assert error in str(raised.value)


def test_wildcard_address_works_within_one_machine():
    members = "n1=0.0.0.0:6001:6000,n2=localhost:7001:7000,n3=127.0.0.1:8001:8000"
    assert load({"node_id": "n1", "auth": "none", "members": members, "address": "0.0.0.0"}, {}).address == "0.0.0.0"


def test_spaces_are_not_part_of_a_member_name():
    assert parse_members("n1 = a:6001:6000, n2 =b:6001:6000") == parse_members("n1=a:6001:6000,n2=b:6001:6000")


def test_ports_that_only_members_names_are_reported(tmp_path, capsys):
    arguments = ["--node-id=n1", "--auth=none", f"--data-dir={tmp_path}", "--check-config", "--members=n1=h:7001:6000"]
    run.main(arguments, standalone_mode=False)
    wanted = "other nodes connect to h:7001, but this node listens on peer_port 6001. Set peer_port to 7001"
    assert wanted in capsys.readouterr().out
    run.main([*arguments, "--peer-port=7001"], standalone_mode=False)
    assert capsys.readouterr().out == "The settings are valid.\n"


def test_node_with_an_address_can_join_by_itself():
    shared = {"node_id": "n2", "members": "n1=10.0.0.1:6001:6000", "auth": "none"}
    assert load(shared, {}).core_config("disk").own_record is None
    config = load({**shared, "address": "10.0.0.2"}, {}).core_config("disk")
    assert config.own_record == Member("n2", "10.0.0.2:6001", "10.0.0.2:6000", "disk")


def test_variables_of_kubernetes_services_are_ignored(tmp_path):
    """A pod without `enableServiceLinks: false` has them for each Service whose name begins with "raft"."""
    injected = {
        "RAFT_SERVICE_HOST": "10.96.0.7",
        "RAFT_SERVICE_PORT_CLIENTS": "6000",
        "RAFT_PORT": "tcp://10.96.0.7:6000",
        "RAFT_UI_PORT_6000_TCP_ADDR": "10.96.0.7",
    }
    flags = lone_node(tmp_path)
    del flags["client_port"]
    assert load(flags, {**injected, "RAFT_CLIENT_PORT": "7000"}).client_port == 7000
    with pytest.raises(SettingsError, match="client_prot"):
        load(flags, {**injected, "RAFT_CLIENT_PROT": "7000"})


@pytest.mark.parametrize(
    ("own", "options", "host"),
    [
        ("127.0.0.2", {}, "127.0.0.2"),
        ("LocalHost", {}, "127.0.0.1"),
        ("[::1]", {}, "[::1]"),
        ("192.0.2.1", {}, "*"),
        ("127.example.org", {}, "*"),
        ("127.0.0.1", {"bind_host": "*"}, "*"),
        ("127.0.0.1", {"node_id": "joining", "address": "192.0.2.1"}, "*"),
        ("192.0.2.1", {"node_id": "joining", "address": "127.0.0.1"}, "127.0.0.1"),
    ],
)
def test_node_on_loopback_listens_only_there(own, options, host):
    given = {"node_id": "n2", "members": f"n1=127.0.0.1:7001:7000,n2={own}:7011:7010", "auth": "none"}
    assert load(given | options, {}).listening_host() == host
