# Redis with Sentinel, which chooses a new master when one fails. Needs `redis-server` 6.2 or newer on PATH.
# Replication is asynchronous, so it can lose acknowledged writes. redis-node.sh has the settings.
node: sh redis-node.sh {i} {listen} {advertise} {listen2} {advertise2} {cluster}
peer: "{peer}/{peer2}"    # of the server, and of its Sentinel
client: python3 redis-client.py
operations: [cas, append, incr]
