# A server that uses Go's net/rpc. Build the server and the client, then run `raftlab server check FILE`:
#   go build -o lab-client lab-client.go

# The command that starts a node. {i} is 0, 1 or 2, and {peers} expands to the addresses of all nodes.
node: ./srvraft raft-{i} {peers}

# Edit lab-client.go to match your server's method and type names.
client: ./lab-client
