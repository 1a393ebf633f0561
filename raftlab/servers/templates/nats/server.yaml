# A NATS JetStream key-value bucket. Requires `nats-server` on PATH.
node: >-
  nats-server --name {name} --addr {host} --port {client_port} --jetstream --store_dir {data} --cluster_name lab
  --cluster nats://{listen} --cluster_advertise {advertise} --routes {cluster}
peer: "nats://{peer}"
between: ","
client: python3 nats-client.py
