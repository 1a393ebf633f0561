"""One line of JSON in, one line out. It keeps one connection to each node, as a pool does. Needs psycopg2."""

import json
import sys

import psycopg2

cursors = {}


def execute(node, op, key, value=None):
    if node not in cursors:
        host, port = node.split(":")
        try:
            connection = psycopg2.connect(host=host, port=port, user="lab", dbname="postgres", sslmode="disable")
        except psycopg2.OperationalError:
            return {"ok": False, "refused": True}
        connection.autocommit = True
        cursors[node] = connection.cursor()
    cursor = cursors[node]
    try:
        if op == "put":
            cursor.execute("insert into kv values (%s, %s) on conflict (k) do update set v = excluded.v", (key, value))
            warnings, cursor.connection.notices = cursor.connection.notices, []
            return {"error": warnings[0]} if warnings else {"ok": True}
        cursor.execute("select pg_is_in_recovery(), (select v from kv where k = %s)", (key,))
        standby, found = cursor.fetchone()
        return {"ok": False} if standby else {"ok": True, "value": found}
    except psycopg2.errors.ReadOnlySqlTransaction:
        return {"ok": False}
    except psycopg2.Error as error:
        cursors.pop(node).connection.close()
        return {"error": str(error)}


for line in sys.stdin:
    print(json.dumps(execute(**json.loads(line))), flush=True)
