# PostgreSQL: n1 is the primary, and a commit waits until one standby has synced it. Nothing promotes a standby.
node: sh pg-node.sh {i} {peers} -c "synchronous_standby_names=ANY 1 (*)" -c fsync=on
peer: "{host}"
port: 5432
between: ","
nodes: 3
client: python3 pg-client.py
start_timeout_s: 180
