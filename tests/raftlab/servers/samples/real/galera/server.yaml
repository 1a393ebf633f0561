# MariaDB Galera Cluster on its standard ports. Needs Debian's mariadb-server, galera-4 and rsync, and PyMySQL.
node: sh galera-node.sh {name} {host} {cluster} --wsrep-sync-wait=1
peer: "{host}"
between: ","
port: 3306
lacks: [leader, snapshots]
client: python3 galera_client.py
operations: [cas, append, incr]
ready: python3 galera_client.py ready {node}
start_timeout_s: 180
