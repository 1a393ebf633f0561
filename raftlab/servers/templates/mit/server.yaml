# A solution to the MIT 6.5840 Raft lab, wrapped as a key-value server. Requires Go.

# The solution, relative to this file. raftlab builds ./mit-node from it before each run, without modifying your files.
mit: $solution

node: ./mit-node {i} {client} {peers}
client:
  put: {method: PUT, url: "http://{node}/{key}", body: "{value}"}
  get: {url: "http://{node}/{key}"}
  cas: {method: PUT, url: "http://{node}/{key}?expected={expected}", body: "{value}"}
  append: {method: POST, url: "http://{node}/{key}", body: "{value}"}
  not_done: [421]

# The service calls Snapshot after every 50 entries. Until your solution supports snapshots, use: lacks: [snapshots]
lacks: $lacks
snapshot_writes: 120
snapshot_message: the service installed a snapshot
