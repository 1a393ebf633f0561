# A server with an HTTP API. Check it with `raftlab server check FILE`.

# The command that starts a node. Paths are relative to this file. Each node runs in its own directory, {data}.
#   {peers}                 the addresses of all nodes, including this one
#   {listen} {host} {port}  this node's address, such as 10.77.0.1:12001, and its two parts
#   {client} {client_port}  a separate address for clients, if your server has one, and just its port
#   {i} {number} {name}     0, 1, 2; 1, 2, 3; and n1, n2, n3
node: ./my-server --id {i} --listen {listen} --peers {peers}
peer: "{peer}"    # the format of each list entry, such as "http://{peer}"
between: ","      # the list separator

client:
  put: {method: PUT, url: "http://{node}/kv/{key}", body: "{value}"}
  get: {url: "http://{node}/kv/{key}"}
  # cas: {method: PUT, url: "http://{node}/kv/{key}?prev={expected}", body: "{value}", mismatch: [412]}
  # append: {url: "http://{node}/kv/{key}/append", body: "{value}"}
  # incr: {method: POST, url: "http://{node}/kv/{key}/incr"}
  # headers: {Authorization: Bearer TOKEN}
  not_done: [421]    # status codes or strings meaning "not executed, try another node" (as redirects do)
  # For JSON responses, add `read: data.value` to get (the path of the value), and `done: ok` to put and get (a field
  # that marks success, regardless of the status code). `raftlab server check` suggests any missing lines.
