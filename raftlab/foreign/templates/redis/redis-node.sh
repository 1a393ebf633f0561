#!/bin/sh
# redis-node.sh I LISTEN ADVERTISE LISTEN2 ADVERTISE2 SERVER/SENTINEL…
# Starts a Redis server, and its Sentinel at the second address. The first node starts as the master.
i=$1 server=$2 server_seen=$3 sentinel=$4 sentinel_seen=$5
shift 5
master=${1%/*}
id() { printf '%040d' "$(($1 + 1))"; } # a Sentinel's ID

if [ ! -e redis.conf ]; then # afterwards, both programs keep their state in these files
  cat > redis.conf << END
bind 127.0.0.1
port ${server#*:}
replica-announce-ip 127.0.0.1
replica-announce-port ${server_seen#*:}
repl-diskless-sync-delay 0
appendonly yes
appendfsync always
END
  [ "$i" = 0 ] || echo "replicaof ${master%:*} ${master#*:}" >> redis.conf
  cat > sentinel.conf << END
bind 127.0.0.1
port ${sentinel#*:}
sentinel myid $(id "$i")
sentinel announce-ip 127.0.0.1
sentinel announce-port ${sentinel_seen#*:}
sentinel monitor lab ${master%:*} ${master#*:} $(($# / 2 + 1))
sentinel down-after-milliseconds lab 1000
sentinel failover-timeout lab 4000
END
  n=0
  for node; do # otherwise, the Sentinels take seconds to discover each other
    other=${node#*/}
    [ "$n" = "$i" ] || echo "sentinel known-sentinel lab ${other%:*} ${other#*:} $(id "$n")" >> sentinel.conf
    n=$((n + 1))
  done
fi
redis-server sentinel.conf --sentinel &
exec redis-server redis.conf
