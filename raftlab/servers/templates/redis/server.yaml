# Redis with Sentinel, which handles failover. Requires `redis-server` 6.0 or newer on PATH.
# Replication is asynchronous, so it can lose acknowledged writes. The settings are in redis-node.sh.
node: sh redis-node.sh {i} {listen} {advertise} {listen2} {advertise2} {cluster}
peer: "{peer}/{peer2}"    # the addresses of the server and its Sentinel
client: python3 redis-client.py
operations: [cas, append, incr]
