# A server with HTTP. Check it with `raftlab server check FILE`.

# The command of one node. Paths begin at the folder of this file. Each node works in a folder of its own.
#   {peers}                 the addresses of all nodes, the own one included
#   {listen} {port}         the own address, such as 127.0.0.1:12001, and only its port
#   {client} {client_port}  a second address, if clients do not use the first one, and only its port
#   {i} {number} {name}     0, 1, 2; 1, 2, 3; and n1, n2, n3
node: ./my-server --id {i} --listen {listen} --peers {peers}
peer: "{peer}"    # the form of one address in the list, such as "http://{peer}"
between: ","      # the text between two addresses

client:
  put: {method: PUT, url: "http://{node}/kv/{key}", body: "{value}"}
  get: {url: "http://{node}/kv/{key}"}
  # cas: {method: PUT, url: "http://{node}/kv/{key}?prev={expected}", body: "{value}", mismatch: [412]}
  # append: {url: "http://{node}/kv/{key}/append", body: "{value}"}
  # incr: {method: POST, url: "http://{node}/kv/{key}/incr"}
  # headers: {Authorization: Bearer TOKEN}
  not_done: [421]    # status codes or texts that mean: certainly not done, ask another node. Redirects mean it too.
  # For responses in JSON: `read: data.value` in get is the place of the value, and `done: ok` in both is what only the
  # response to a done operation has, whatever its status. `raftlab server check` names the lines that are missing.
