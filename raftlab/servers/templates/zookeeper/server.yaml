# ZooKeeper. Requires Java. Replace /opt/zookeeper with the directory that contains ZooKeeper's `lib`.
# Each server lists itself as 0.0.0.0. Otherwise it advertises its real address, and its peers bypass the lab's proxy.
node: >-
  sh zookeeper-node.sh /opt/zookeeper {number} {client_port} server.{number}=0.0.0.0:{port}:{port2} {others}
peer: "server.{number}={peer}:{peer_port2}"    # the second port is for elections
client: python3 zookeeper-client.py
