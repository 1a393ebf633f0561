#!/bin/sh
# galera-node.sh NAME HOST HOSTS [SETTINGS]: n1 founds the cluster at its first start, and the others copy its data.
name=$1 host=$2 hosts=$3
shift 3
small="--innodb-use-native-aio=0 --innodb-log-file-size=8M --innodb-buffer-pool-size=32M"
# shellcheck disable=SC2086
set -- --no-defaults --datadir="$PWD/db" --tmpdir="$PWD" --socket=sock --pid-file=pid $small \
  --skip-grant-tables --skip-name-resolve --binlog-format=row --innodb-autoinc-lock-mode=2 \
  --wsrep-on=ON --wsrep-provider=/usr/lib/galera/libgalera_smm.so --wsrep-provider-options=gcache.size=8M \
  --wsrep-node-name="$name" --wsrep-node-address="$host" --wsrep-cluster-address="gcomm://$hosts" "$@"
if mkdir db 2> /dev/null; then
  if [ "$name" = n1 ] && mkdir ../founded; then
    # shellcheck disable=SC2086
    mariadb-install-db --no-defaults --datadir="$PWD/db" --skip-test-db --skip-name-resolve $small > /dev/null
    printf 'CREATE DATABASE lab;\nCREATE TABLE lab.kv (k VARCHAR(100) PRIMARY KEY, v TEXT);\n' |
      mariadbd "$@" --wsrep-on=OFF --bootstrap
    exec mariadbd "$@" --wsrep-new-cluster
  fi
  exec mariadbd "$@"
fi
position=$(mariadbd "$@" --wsrep-recover 2>&1 | sed -n 's/.*WSREP: Recovered position: //p')
exec mariadbd "$@" ${position:+--wsrep-start-position="$position"}
