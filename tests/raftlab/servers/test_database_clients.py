"""The client programs for databases, with a real PostgreSQL and Redis on this machine."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

import psycopg
import pytest

from tests.support.ports import free_port
from tests.support.waiting import wait_until

pytestmark = [pytest.mark.processes, pytest.mark.databases]


def ask(name: str, *requests: dict[str, str], user: str = "postgres") -> list[dict[str, object]]:
    """The answers of a client program."""
    text = "".join(f"{json.dumps(request)}\n" for request in requests)
    done = run(name, text=text, user=user)
    assert done.returncode == 0, done.stderr
    return [json.loads(line) for line in done.stdout.splitlines()]


def run(name: str, *arguments: str, text: str = "", user: str = "postgres") -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-P", "-m", f"raftlab.servers.databases.{name}", *arguments]
    environment = {name: value for name, value in os.environ.items() if not name.startswith("PG")}
    return subprocess.run(command, input=text, capture_output=True, text=True, env=environment | {"PGUSER": user})


@pytest.fixture
def redis(tmp_path: Path) -> Iterator[tuple[str, str]]:
    """A primary and its replica."""
    ports = free_port(), free_port()
    common = ["redis-server", "--bind", "127.0.0.1", "--save", "", "--dir", str(tmp_path), "--port"]
    first = subprocess.Popen([*common, str(ports[0])], stdout=subprocess.DEVNULL)
    second = subprocess.Popen(
        [*common, str(ports[1]), "--replicaof", "127.0.0.1", str(ports[0])], stdout=subprocess.DEVNULL
    )
    try:
        nodes = f"127.0.0.1:{ports[0]}", f"127.0.0.1:{ports[1]}"
        get = {"op": "get", "key": "any"}
        wait_until(lambda: ask("redis", {"node": nodes[0], **get}) == [{"ok": True, "value": None}])
        wait_until(lambda: ask("redis", {"node": nodes[1], **get}) == [{"ok": False}])
        yield nodes
    finally:
        for process in (first, second):
            process.kill()
            process.wait()


@pytest.fixture
def data() -> Iterator[Path]:
    """A folder that another user can reach. Each start of pytest makes the folder above `tmp_path` private again."""
    with tempfile.TemporaryDirectory() as folder:
        yield Path(folder)


@pytest.fixture
def postgres(data: Path) -> Iterator[tuple[str, str]]:
    """A server, and one that only starts up as a replica does: it executes no writes."""
    programs = sorted(Path("/usr/lib/postgresql").glob("*/bin"))[-1]
    port = free_port()
    user = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"] if os.getuid() == 0 else []
    if user:
        shutil.chown(data, "postgres")  # the server may not run as root
    subprocess.run([*user, programs / "initdb", "-D", data, "-A", "trust", "-U", "postgres"], check=True, cwd="/")
    options = ["-p", str(port), "-c", "listen_addresses=127.0.0.1", "-k", str(data)]
    server = subprocess.Popen([*user, programs / "postgres", "-D", data, *options], cwd="/")
    try:
        node = f"127.0.0.1:{port}"
        get = {"node": node, "op": "get", "key": "any"}
        wait_until(lambda: ask("postgres", get) == [{"ok": True, "value": None}])
        yield node, f"127.0.0.1:{free_port()}"
    finally:
        server.terminate()
        server.wait()


def operations(node: str) -> list[dict[str, str]]:
    return [{"node": node, "op": "put", "key": "k", "value": "v"}, {"node": node, "op": "get", "key": "k"}]


def test_redis_client_uses_only_the_primary_and_deletes_its_keys(redis):
    primary, replica = redis
    assert ask("redis", *operations(primary)) == [{"ok": True, "value": None}, {"ok": True, "value": "v"}]
    assert [answer["ok"] for answer in ask("redis", *operations(replica))] == [False, False]
    assert run("redis", replica, primary).returncode == 0
    assert ask("redis", operations(primary)[1]) == [{"ok": True, "value": None}]


@pytest.mark.nightly
def test_postgres_client_writes_to_its_own_table_and_drops_it(postgres):
    server, nothing = postgres
    assert ask("postgres", *operations(server)) == [{"ok": True, "value": None}, {"ok": True, "value": "v"}]
    assert ask("postgres", *operations(nothing)) == [{"ok": False, "refused": True}] * 2
    assert run("postgres", nothing, server).returncode == 0
    assert ask("postgres", operations(server)[1]) == [{"ok": True, "value": None}]


@pytest.mark.nightly
def test_postgres_client_works_with_the_rights_that_operators_grant(postgres):
    """Crunchy's users may create schemas, but no tables in `public`. Before version 15, the opposite was usual."""
    server, _ = postgres
    left = "SELECT nspname FROM pg_namespace UNION SELECT relname FROM pg_class"
    with psycopg.connect(f"postgresql://postgres@{server}", autocommit=True) as admin:
        admin.execute("REVOKE CREATE ON SCHEMA public FROM PUBLIC")
        for user, grant in (("crunchy", "ALL ON DATABASE postgres"), ("classic", "CREATE ON SCHEMA public")):
            admin.execute(f"CREATE USER {user}; GRANT {grant} TO {user}")
            assert ask("postgres", *operations(server), user=user)[1] == {"ok": True, "value": "v"}
            assert run("postgres", server, user=user).returncode == 0
            assert not [name for (name,) in admin.execute(left) if "raftlab" in name]
