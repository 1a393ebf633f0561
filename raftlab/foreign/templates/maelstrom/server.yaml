# A node for Maelstrom's lin-kv workload. The bridge starts it, and carries its messages over TCP.
# The command of your node is at the end. Add its arguments there.
node: >-
  python3 maelstrom-bridge.py {i} {client} {peers}
  $SOURCE
between: ","
client: python3 maelstrom-client.py

# Maelstrom never restarts a node. Remove this line if yours keeps its state in its working directory.
in_memory: true
