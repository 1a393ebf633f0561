"""A node of this project, started as a foreign server: raft_node.py NAME LISTEN CLIENT NAME/PEER/CLIENT…

    raft_node.py client

is the client program for it. It uses a node only while that node leads, because RaftClient would go to any leader.
"""

import json
import os
import subprocess
import sys
from pathlib import Path

from raft_zmq.client.bootstrap import bootstrap
from raft_zmq.client.client import RaftClient
from raft_zmq.client.config import ClientConfig, Endpoint
from raft_zmq.errors import NotDoneError, RaftLabError
from raft_zmq.local.ports import free_ports


def connect(*addresses, timeout_s):
    endpoints = tuple(Endpoint("", address) for address in addresses)
    return RaftClient(ClientConfig(cluster_id="raft", endpoints=endpoints, keys=None), timeout_s=timeout_s)


def run_node(name, listen, client, entries):
    nodes = [entry.split("/") for entry in entries]
    settings = {
        "node_id": name,
        "members": ",".join(f"{node}={peer}:{address.split(':')[1]}" for node, peer, address in nodes),
        "data_dir": "data",
        "bind_host": "127.0.0.1",
        "peer_port": int(listen.split(":")[1]),
        "client_port": int(client.split(":")[1]),
        "http_port": free_ports(1)[0],
        "auth": "none",
        "snapshot_log_bytes": 16 << 10,
        "trailing_entries": 0,
        "election_timeout_s_min": 0.5,
        "election_timeout_s_max": 1.0,
    }
    if name == "n1" and not Path("data").exists():
        subprocess.Popen([sys.executable, __file__, "bootstrap", *(address for _, _, address in nodes)])
    Path("node.yaml").write_text(json.dumps(settings), encoding="utf-8")
    os.execv(sys.executable, [sys.executable, "-P", "-m", "raft_zmq.cli.node", "--config", "node.yaml"])


def leads(client, address):
    return client.status(address).role == "leader"


def run_client():
    clients = {}
    for line in sys.stdin:
        request = json.loads(line)
        node = request["node"]
        client = clients[node] = clients.get(node) or connect(node, timeout_s=2.0)
        try:
            if not leads(client, node):
                answer = {"ok": False}
            elif request["op"] == "put":
                client.put(request["key"].encode(), request["value"].encode())
                answer = {"ok": True}
            else:
                value = client.get(request["key"].encode())
                answer = {"ok": True, "value": value and value.decode()}
        except NotDoneError:
            answer = {"ok": False}
        except RaftLabError as error:
            answer = {"error": str(error)}
        print(json.dumps(answer), flush=True)


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["client"]:
            run_client()
        case ["bootstrap", *addresses]:
            with connect(*addresses, timeout_s=2.0) as starter:
                bootstrap(starter, 60.0)
        case [name, listen, client, *entries]:
            run_node(name, listen, client, entries)
