# How the lab starts your server and talks to it.
# 1. Change `node` and `client`.   2. raftlab server check FILE   3. raftlab experiment run all --server FILE

# The command that starts a node. Paths are relative to this file. Each node runs in its own directory, {data}.
#   {peers} {others}        the addresses of all nodes, with and without this one
#   {listen} {host} {port}  this node's address, such as 10.77.0.1:12001, and its two parts
#   {client} {client_port}  a separate address for clients, and just its port
#   {i} {number} {name}     0, 1, 2; 1, 2, 3; and n1, n2, n3
#   {data} {folder}         this node's data directory, and the directory that contains this file
# If all nodes need exactly the same list, use {cluster}, and {advertise} for this node's entry.
node: ./my-server --id {i} --listen {listen} --peers {peers}

# The format of each list entry, and the separator between entries.
peer: "{peer}"
between: ","

# A program that reads one line and writes one line for each operation. It must contact only the given node,
# and never retry:
#   {"node":"127.0.0.1:12001","op":"put","key":"k1","value":"c1.7"}   {"ok":true}
#   {"node":"127.0.0.1:12001","op":"get","key":"k1"}                  {"ok":true,"value":"c1.7"}
# {"ok":false} means "definitely not executed, try another node". Add "refused":true if the connection was refused.
# Any other output means that the outcome is unknown.
# An HTTP server needs no client program: see `raftlab server new --like http`.
client: ./lab-client

# nodes: 3            # the number of nodes, if your server requires a fixed size
# in_memory: true     # if the nodes keep nothing on disk by design
# operations: [cas, append, incr]    # if the client program supports them; they expose duplicate writes
# lacks: [snapshots]  # if the server never compacts its log

# Kubernetes only: the image (default: built from this directory), and a manifest to copy pod settings from
# image: registry.example.org/my-server:1
# manifest: k8s/raft.yaml
