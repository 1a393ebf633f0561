"""openraft-node.py NUMBER CLIENT LISTEN MEMBERS: starts one node. The first one also creates the cluster, once."""

import http.client
import os
import sys
import time
from pathlib import Path

number, client, listen, members = sys.argv[1:]
created = Path("created")  # in the data directory

if number == "1" and not created.exists() and os.fork() == 0:
    while not created.exists():
        time.sleep(0.1)
        connection = http.client.HTTPConnection(client)
        try:
            connection.request("POST", "/init", f"[{members}]", {"Content-Type": "application/json"})
            connection.getresponse().read()
            created.touch()
        except OSError:
            pass  # the node is not listening yet
    os._exit(0)
os.execlp("raft-key-value", "raft-key-value", "--id", number, "--api-addr", client, "--raft-addr", listen)
