# A solution of the Raft lab of MIT 6.5840, as a key-value server. Needs Go.

# The solution, relative to this file. raftlab builds ./mit-node from it before each run, and changes none of its files.
mit: $SOURCE

node: ./mit-node {i} {client} {peers}
client:
  put: {method: PUT, url: "http://{node}/{key}", body: "{value}"}
  get: {url: "http://{node}/{key}"}
  not_done: [421]
