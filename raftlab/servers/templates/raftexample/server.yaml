# etcd's contrib/raftexample. Build it there with `go build`, and copy `raftexample` here.
# It acknowledges writes before they are committed, and serves stale reads.
node: ./raftexample --id {number} --cluster {peers} --port {client_port}
peer: "http://{peer}"
between: ","

client:
  put: {method: PUT, url: "http://{node}/{key}", body: "{value}"}
  get: {url: "http://{node}/{key}"}
