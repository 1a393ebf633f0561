"""The lab's client for PostgreSQL, with the rights that operators give to their users."""

import os
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

import psycopg
import pytest

from raftlab.foreign.databases.postgres import Postgres
from raftlab.foreign.databases.program import done
from tests.ports import free_port
from tests.waiting import wait_until

pytestmark = pytest.mark.databases

LEFT = """SELECT nspname FROM pg_namespace WHERE nspname ~ 'raftlab'
    UNION SELECT relname FROM pg_class WHERE relname ~ 'raftlab'"""


@pytest.fixture(scope="module")
def port() -> Iterator[int]:
    programs, port = sorted(Path("/usr/lib/postgresql").glob("*/bin"))[-1], free_port()
    with tempfile.TemporaryDirectory() as data:
        user = "nobody" if os.geteuid() == 0 else None  # PostgreSQL does not run as root
        shutil.chown(data, user or os.geteuid())
        options = {"user": user, "cwd": data, "stdout": subprocess.DEVNULL}
        subprocess.run([programs / "initdb", "--no-sync", "-A", "trust", "-U", "postgres", data], check=True, **options)
        command = [programs / "postgres", "-F", "-D", data, "-h", "127.0.0.1", "-p", str(port), "-k", ""]
        with subprocess.Popen(command, **options) as server:
            try:
                ready = [programs / "pg_isready", "-q", "-h", "127.0.0.1", "-p", str(port), "-U", "postgres"]
                wait_until(lambda: subprocess.run(ready, check=False).returncode == 0, "PostgreSQL")
                yield port
            finally:
                server.send_signal(signal.SIGQUIT)


@pytest.mark.parametrize(
    ("user", "grant"), [("crunchy", "ALL PRIVILEGES ON DATABASE postgres"), ("classic", "CREATE ON SCHEMA public")]
)
def test_user_can_write_and_leaves_nothing(port, monkeypatch, user, grant):
    node = f"127.0.0.1:{port}"
    monkeypatch.setenv("PGUSER", user)
    with psycopg.connect(host="127.0.0.1", port=port, user="postgres", autocommit=True) as admin:
        admin.execute(f"REVOKE CREATE ON SCHEMA public FROM PUBLIC; CREATE USER {user}; GRANT {grant} TO {user}")
        writer, reader = Postgres(), Postgres()
        try:
            assert reader.ask(node, "get", "k", "") == done(None)
            assert writer.ask(node, "put", "k", "v") == done()
            assert reader.ask(node, "get", "k", "") == done("v")
            assert admin.execute(LEFT).fetchall()
            assert writer.delete_all(node)
            assert admin.execute(LEFT).fetchall() == []
        finally:
            for client in (writer, reader):
                client._connections[node].close()
