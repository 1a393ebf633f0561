"""mongo-node.py I PORT MEMBERS [ELECTION_MS]: starts one node. The first one also creates the replica set, once."""

import os
import pathlib
import sys
import time

from mongo_client import command

i, port, members, *election_ms = sys.argv[1:]
if i == "0" and not pathlib.Path("WiredTiger").exists() and os.fork() == 0:
    config = {"_id": "lab", "members": [{"_id": n, "host": host} for n, host in enumerate(members.split(","))]}
    if election_ms:
        config["settings"] = {"electionTimeoutMillis": int(election_ms[0]), "heartbeatIntervalMillis": 300}
    while True:
        time.sleep(0.5)
        try:
            answer = command(f"127.0.0.1:{port}", {"replSetInitiate": config, "$db": "admin"})
            if answer["ok"] or answer["codeName"] == "AlreadyInitialized":
                os._exit(0)
        except OSError:
            pass
options = "--replSet lab --bind_ip 127.0.0.1 --nounixsocket --dbpath . --wiredTigerCacheSizeGB 0.25 --oplogSize 50"
options += " --quiet --setParameter diagnosticDataCollectionEnabled=false"
os.execlp("mongod", "mongod", "--port", port, *options.split())
