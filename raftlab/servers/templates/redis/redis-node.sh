#!/bin/sh
# redis-node.sh I LISTEN ADVERTISE LISTEN2 ADVERTISE2 SERVER/SENTINEL...
# Starts a Redis server, and its Sentinel at the second address. The first node starts as the master.
i=$1 server=$2 server_seen=$3 sentinel=$4 sentinel_seen=$5
shift 5
master=${1%/*}
host=${server%:*} # loopback, or an address that exists only in the lab's network namespaces
id() { printf '%040d' "$(($1 + 1))"; } # a Sentinel's ID

if [ ! -e redis.conf ]; then # afterwards, both programs keep their state in these files
  cat > redis.conf << END
bind $host
protected-mode no
port ${server#*:}
replica-announce-ip $host
replica-announce-port ${server_seen#*:}
repl-diskless-sync-delay 0
appendonly yes
appendfsync always
END
  [ "$i" = 0 ] || echo "replicaof ${master%:*} ${master#*:}" >> redis.conf
  cat > sentinel.conf << END
bind $host
protected-mode no
port ${sentinel#*:}
sentinel myid $(id "$i")
sentinel announce-ip $host
sentinel announce-port ${sentinel_seen#*:}
sentinel monitor lab ${master%:*} ${master#*:} $(($# / 2 + 1))
sentinel down-after-milliseconds lab 1000
sentinel failover-timeout lab 4000
END
  n=0
  for node; do # otherwise, the Sentinels take seconds to discover each other and the replicas
    other=${node#*/} replica=${node%/*}
    [ "$n" = 0 ] || echo "sentinel known-replica lab ${replica%:*} ${replica#*:}" >> sentinel.conf
    [ "$n" = "$i" ] || echo "sentinel known-sentinel lab ${other%:*} ${other#*:} $(id "$n")" >> sentinel.conf
    n=$((n + 1))
  done
fi
redis-server sentinel.conf --sentinel &
exec redis-server redis.conf
