"""Runs real servers in a safe and an unsafe configuration, and prints a table of the verdicts.

    python -m tests.raftlab.servers.table [--runs 5] [SERVER…]

It needs etcd, redis-server, nats-server, mongod and the programs of PostgreSQL and MariaDB on PATH, the Python packages
psycopg2, PyMySQL and pymongo, the folder with ZooKeeper's `lib` in ZOOKEEPER_HOME, and real/hashicorp/main.go built as
`store` on PATH. The exit code is 1 unless all safe runs passed, all unsafe ones failed, and all partitions of the safe
configuration had the expected result.
"""

import json
import os
import shlex
import shutil
import subprocess
import sys
import tempfile
from collections import Counter
from collections.abc import Mapping
from pathlib import Path
from typing import NamedTuple

import click

from raftlab.servers.command import TEMPLATES

REAL = Path(__file__).with_name("samples") / "real"


class Pair(NamedTuple):
    """The files of a safe configuration, and the replacement in them that makes it unsafe."""

    folder: Path
    experiment: str
    safe: str
    unsafe: str
    changes: Mapping[str, str] = {}  # in both configurations
    partition: str = "leader-isolated"
    partitioned: str | tuple[str, ...] = "passed"


# Replacements that put the templates on each server's standard ports
ETCD = {"{listen}": "{host}:2380", "{advertise}": "{host}:2380", '{peer}"': '{host}:2380"\nport: 2379'}
REDIS = {
    "{listen} {advertise} {listen2} {advertise2}": "{host}:6379 {host}:6379 {host}:26379 {host}:26379",
    'peer: "{peer}/{peer2}"': 'port: 6379\npeer: "{host}:6379/{host}:26379"',
}
NATS_SYNC = f"--config {shlex.quote(str(REAL / 'nats-sync.conf'))}"
NATS = {
    "--jetstream": f"{NATS_SYNC} --jetstream",
    "{listen} --cluster_advertise {advertise}": "{host}:6222",
    '{peer}"': '{host}:6222"\nport: 4222',
}

PAIRS = {
    "etcd": Pair(TEMPLATES / "etcd", "power-failure", "etcd --name", "etcd --unsafe-no-fsync --name", ETCD),
    "postgres": Pair(REAL / "postgres", "power-failure", "fsync=on", "fsync=off", partition="follower-isolated"),
    "redis": Pair(
        TEMPLATES / "redis", "power-failure", "appendfsync always", "appendfsync no", REDIS, partitioned="failed"
    ),
    "galera": Pair(REAL / "galera", "concurrent-writes", "sync-wait=1", "sync-wait=0"),
    # An isolated leader serves stale reads only if its successor is elected before it steps down.
    "nats": Pair(TEMPLATES / "nats", "power-failure", NATS_SYNC, "", NATS, partitioned=("passed", "failed")),
    "hashicorp": Pair(REAL / "hashicorp", "snapshot-catch-up", " none ", " restore "),
    "zookeeper": Pair(TEMPLATES / "zookeeper", "power-failure", "tickTime=", "forceSync=no\ntickTime="),
    "mongodb": Pair(REAL / "mongodb", "stale-leader-read", "majority linearizable", "majority local"),
}


def write_files(pair, folder, is_safe):
    changes = {"/opt/zookeeper": os.environ.get("ZOOKEEPER_HOME", "/opt/zookeeper"), "./store": "store"}
    changes |= pair.changes
    changes |= {} if is_safe else {pair.safe: pair.unsafe}
    for path in filter(Path.is_file, pair.folder.iterdir()):
        text = path.read_text(encoding="utf-8")
        for old, new in changes.items():
            text = text.replace(old, new)
        (folder / path.name).write_text(text, encoding="utf-8")


def run_once(experiment, folder):
    """The result, with the ID of the first finding."""
    arguments = ["experiment", "run", experiment, "--server", "server.yaml", "--json"]
    done = subprocess.run([sys.executable, "-m", "raftlab", *arguments], cwd=folder, capture_output=True, text=True)
    with (folder / "output.txt").open("a", encoding="utf-8") as output:
        output.write(done.stderr)
    found = json.loads(done.stdout)
    if found["error"]:
        return "did not start"
    ids = sorted({finding["id"] for finding in found["experiments"][0]["findings"]})
    return found["result"] + (f" ({', '.join(ids)})" if ids else "")


@click.command()
@click.argument("servers", nargs=-1, type=click.Choice(list(PAIRS)))
@click.option("--runs", default=5, help="Number of runs of each configuration (default: 5).")
@click.option("--keep", is_flag=True, help="Keep the folders of all runs, not only those with a wrong verdict.")
def main(servers, runs, keep):
    is_right = True
    for name in servers or PAIRS:
        pair, cells = PAIRS[name], []
        for experiment, is_safe, expected in (
            (pair.experiment, True, "passed"),
            (pair.experiment, False, "failed"),
            (pair.partition, True, pair.partitioned),
        ):
            folder = Path(tempfile.mkdtemp(prefix=f"raftlab-{name}-{experiment}-"))
            write_files(pair, folder, is_safe)
            results = Counter(run_once(experiment, folder) for _ in range(runs))
            cells.append(", ".join(f"{count} {result}" for result, count in results.items()))
            as_expected = all(result.startswith(expected) for result in results)
            is_right &= as_expected
            if as_expected and not keep:
                shutil.rmtree(folder)
            else:
                click.echo(f"See {folder}/output.txt", err=True)
        click.echo(f"| {name} | `{pair.experiment}` | {' | '.join(cells)} |")
    raise SystemExit(not is_right)


if __name__ == "__main__":
    main()
