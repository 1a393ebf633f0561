#!/bin/sh
# pg-node.sh I PORT PORTS [SETTINGS]: the first node creates the database, and the others copy it and stream from it.
i=$1 port=$2 primary=${3%%,*}
shift 3
as=
if [ "$(id -u)" = 0 ]; then # PostgreSQL refuses to run as root
  chown postgres .
  as="setpriv --reuid postgres --regid postgres --clear-groups"
fi
if [ ! -e pg ]; then
  if [ "$i" = 0 ]; then
    $as initdb -D new -U lab -A trust --no-sync > /dev/null
    echo 'create table kv (k text primary key, v text)' | $as postgres --single -D new postgres > /dev/null
  else
    until $as pg_basebackup -D new -h 127.0.0.1 -p "$primary" -U lab -c fast --no-sync 2> /dev/null; do sleep 0.5; done
    $as touch new/standby.signal
  fi
  mv new pg
fi
exec $as postgres -D pg -h 127.0.0.1 -p "$port" -k '' -c shared_buffers=16MB -c wal_keep_size=256MB \
  -c "primary_conninfo=host=127.0.0.1 port=$primary user=lab" -c wal_retrieve_retry_interval=500 "$@"
