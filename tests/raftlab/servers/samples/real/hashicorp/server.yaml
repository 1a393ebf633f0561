# A store on hashicorp/raft (main.go) that writes a snapshot every 50 entries.
node: ./store {i} {listen} {client} {cluster} none 50
between: ","
client:
  put: {method: PUT, url: "http://{node}/{key}", body: "{value}"}
  get: {url: "http://{node}/{key}"}
  not_done: [421]
snapshot_writes: 1000
