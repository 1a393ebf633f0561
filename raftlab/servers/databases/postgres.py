"""The client program for PostgreSQL. As in most applications, all reads and writes go to the primary."""

import os
import sys
import time
from typing import Any, assert_never

import psycopg
from psycopg import errors

from raftlab.servers.databases.program import NOT_DONE, REFUSED, DatabaseOperation, Reply, done, print_error, run

TABLE = "raftlab_keys"
# Since PostgreSQL 15, only a database's owner can create tables in `public`. Crunchy's users do not own theirs.
OWN_SCHEMA = "raftlab"
CAN_USE_DEFAULT_SCHEMA = (
    "SELECT has_schema_privilege(oid, 'CREATE') OR to_regclass(%s) IS NOT NULL "
    "FROM pg_namespace WHERE nspname = current_schema()"
)
CREATE = "CREATE TABLE IF NOT EXISTS {} (key text PRIMARY KEY, value text)"
PUT = "INSERT INTO {} VALUES (%s, %s) ON CONFLICT (key) DO UPDATE SET value = excluded.value"
GET = "SELECT pg_is_in_recovery(), (SELECT value FROM {} WHERE key = %s)"
ANY = "*"  # the database name in CloudNativePG's superuser Secret
CONNECT_S = 2
RECONNECT_S = 0.5  # each rejected connection costs a starting or stopping server a process and a log line
TCP_TIMEOUT_MS = 5000  # a connection is abandoned after this time


class Postgres:
    """One connection to each node."""

    def __init__(self) -> None:
        self._connections: dict[str, psycopg.Connection[Any]] = {}
        self._reconnect_s: dict[str, float] = {}
        self._warnings: list[str] = []
        self._table = ""  # known after the first connection

    def ask(self, node: str, op: DatabaseOperation, key: str, value: str) -> Reply:
        """Execute one statement in its own transaction."""
        if time.monotonic() < self._reconnect_s.get(node, 0.0):
            return REFUSED
        try:
            connection = self._connect(node)
        except psycopg.Error as error:
            print_error(error)
            self._reconnect_s[node] = time.monotonic() + RECONNECT_S
            return REFUSED
        self._warnings.clear()
        try:
            if op == "put":
                answer = self._put(connection, key, value)
            elif op == "get":
                answer = self._get(connection, key)
            else:
                assert_never(op)
        except psycopg.OperationalError as error:  # the connection broke, or the server is shutting down
            self._connections.pop(node).close()
            return {"error": str(error)}
        except psycopg.Error as error:  # the server has rejected the statement
            return {**NOT_DONE, "error": str(error)}
        # PostgreSQL acknowledges a write even if its wait for a replica was canceled. Only a warning reveals this.
        return {"error": self._warnings[0]} if self._warnings else answer

    def _connect(self, node: str) -> psycopg.Connection[Any]:
        if node not in self._connections:
            host, _, port = node.rpartition(":")
            connection = psycopg.connect(
                host=host,
                port=port,
                user=os.environ.get("PGUSER", "postgres"),
                dbname=os.environ.get("PGDATABASE", ANY).replace(ANY, "postgres"),
                autocommit=True,
                prepare_threshold=None,  # the address may belong to a connection pooler
                connect_timeout=CONNECT_S,
                tcp_user_timeout=TCP_TIMEOUT_MS,
            )
            connection.add_notice_handler(self._notice)
            self._table = self._table or _table_for(connection)
            self._connections[node] = connection
        return self._connections[node]

    def _notice(self, notice: errors.Diagnostic) -> None:
        if notice.severity_nonlocalized == "WARNING":
            self._warnings.append(notice.message_primary or "")

    def _put(self, connection: psycopg.Connection[Any], key: str, value: str) -> Reply:
        # A replica logs each write that it rejects, which would hide the lines about the failover.
        if connection.info.parameter_status("in_hot_standby") == "on" and _is_replica(connection):
            return NOT_DONE
        try:
            connection.execute(PUT.format(self._table), (key, value))
        except errors.ReadOnlySqlTransaction:
            return NOT_DONE
        except errors.UndefinedTable:
            if self._table != TABLE:
                connection.execute(f"CREATE SCHEMA IF NOT EXISTS {OWN_SCHEMA}")
            connection.execute(CREATE.format(self._table))
            connection.execute(PUT.format(self._table), (key, value))
        return done()

    def _get(self, connection: psycopg.Connection[Any], key: str) -> Reply:
        try:
            is_replica, value = connection.execute(GET.format(self._table), (key,)).fetchone() or (True, None)
        except errors.UndefinedTable:
            is_replica, value = _is_replica(connection), None
        return NOT_DONE if is_replica else done(value)

    def delete_all(self, node: str) -> bool:
        """Drop the table, and the schema if the lab created it."""
        try:
            connection = self._connect(node)
            connection.execute(f"DROP TABLE IF EXISTS {self._table}")
            if self._table != TABLE:
                connection.execute(f"DROP SCHEMA IF EXISTS {OWN_SCHEMA}")
        except psycopg.Error:
            self._connections.pop(node, None)
            return False
        return True


def _table_for(connection: psycopg.Connection[Any]) -> str:
    """The table name, in the user's default schema if possible and in the lab's schema otherwise."""
    is_usable = connection.execute(CAN_USE_DEFAULT_SCHEMA, (TABLE,)).fetchone() == (True,)
    return TABLE if is_usable else f"{OWN_SCHEMA}.{TABLE}"


def _is_replica(connection: psycopg.Connection[Any]) -> bool:
    return connection.execute("SELECT pg_is_in_recovery()").fetchone() != (False,)


if __name__ == "__main__":
    run(Postgres(), sys.argv[1:])
