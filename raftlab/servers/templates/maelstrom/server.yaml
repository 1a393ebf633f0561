# A node for Maelstrom's lin-kv workload. The bridge starts it and carries its messages over TCP.
# Your node's command comes last. Add its arguments there.
node: >-
  python3 maelstrom-bridge.py {i} {client} {peers}
  $command
between: ","
client: python3 maelstrom-client.py
operations: [cas]
rate: 30    # operations per second; a node in a compiled language can handle 200

# Maelstrom never restarts a node. Remove this line if yours keeps its state in its working directory.
in_memory: true
lacks: [snapshots]
