#!/bin/sh
# pg-node.sh I HOSTS [SETTINGS]: the first node creates the database, and the others copy it and stream from it.
i=$1 primary=${2%%,*}
shift 2
if [ ! -e pg ]; then
  if [ "$i" = 0 ]; then
    initdb -D new -U lab -A trust --no-sync > /dev/null
    echo 'host all,replication lab samenet trust' >> new/pg_hba.conf
    echo 'create table kv (k text primary key, v text)' | postgres --single -D new postgres > /dev/null
  else
    until pg_basebackup -D new -h "$primary" -U lab -c fast --no-sync 2> /dev/null; do sleep 0.5; done
    touch new/standby.signal
  fi
  mv new pg
fi
exec postgres -D pg -h '*' -k '' -c shared_buffers=16MB -c wal_keep_size=256MB \
  -c "primary_conninfo=host=$primary user=lab" -c wal_retrieve_retry_interval=500 "$@"
