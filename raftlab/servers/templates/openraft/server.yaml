# The raft-kv-memstore example from openraft 0.10. Requires its `raft-key-value` binary on PATH (cargo build --release).
# Errors are also returned with status 200, so `done` names the field that marks success.
node: python3 openraft-node.py {number} {client} {listen} {cluster}
peer: '[{number}, {"raft_addr": "{peer}", "data": "{client}"}]'
between: ", "
in_memory: true

client:
  put: {url: "http://{node}/write", body: '{"Set": {"key": "{key}", "value": "{value}"}}', done: Ok}
  get: {url: "http://{node}/linearizable_read", body: '"{key}"', done: Ok, read: Ok.value.value}
  not_done: [ForwardToLeader]
