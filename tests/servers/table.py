"""Runs real servers in a safe and in an unsafe configuration, and prints the table of docs/test-your-server.md.

    python -m tests.servers.table [--runs 5] [SERVER…]

It needs etcd, redis-server, mongod and the programs of PostgreSQL on PATH, the Python packages psycopg2 and pymongo,
the folder with ZooKeeper's `lib` in ZOOKEEPER_HOME, and real/hashicorp/main.go built as `store` on PATH. The exit code
is 1 unless all safe runs passed and all unsafe ones failed.
"""

import json
import os
import shutil
import subprocess
import sys
import tempfile
from collections import Counter
from pathlib import Path
from typing import NamedTuple

import click

from raftlab.foreign.command import TEMPLATES

REAL = Path(__file__).with_name("real")


class Pair(NamedTuple):
    """The files of a safe configuration, and the replacement in them that makes it unsafe."""

    folder: Path
    experiment: str
    safe: str
    unsafe: str


PAIRS = {
    "etcd": Pair(TEMPLATES / "etcd", "power-failure", "etcd --name", "etcd --unsafe-no-fsync --name"),
    "postgres": Pair(REAL / "postgres", "power-failure", "fsync=on", "fsync=off"),
    "redis": Pair(TEMPLATES / "redis", "power-failure", "appendfsync always", "appendfsync no"),
    "hashicorp": Pair(REAL / "hashicorp", "snapshot-catch-up", " none ", " restore "),
    "zookeeper": Pair(TEMPLATES / "zookeeper", "power-failure", "tickTime=", "forceSync=no\ntickTime="),
    "mongodb": Pair(REAL / "mongodb", "stale-leader-read", "majority linearizable", "majority local"),
}


def write_files(pair, folder, is_safe):
    changes = {"/opt/zookeeper": os.environ.get("ZOOKEEPER_HOME", "/opt/zookeeper"), "./store": "store"}
    changes |= {} if is_safe else {pair.safe: pair.unsafe}
    for path in filter(Path.is_file, pair.folder.iterdir()):
        text = path.read_text(encoding="utf-8")
        for old, new in changes.items():
            text = text.replace(old, new)
        (folder / path.name).write_text(text, encoding="utf-8")


def run_once(pair, folder):
    """The result, with the ID of the first finding."""
    arguments = ["experiment", "run", pair.experiment, "--server", "server.yaml", "--json"]
    done = subprocess.run([sys.executable, "-m", "raftlab.cli", *arguments], cwd=folder, capture_output=True, text=True)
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
        for expected in ("passed", "failed"):
            folder = Path(tempfile.mkdtemp(prefix=f"raftlab-{name}-{expected}-"))
            folder.chmod(0o755)  # as root, PostgreSQL runs as another user
            write_files(pair, folder, is_safe=expected == "passed")
            results = Counter(run_once(pair, folder) for _ in range(runs))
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
