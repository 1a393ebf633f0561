"""Workers in pods register with `raftctl lock --put`, and a watcher sees which of them are alive."""

import json
import time
from datetime import datetime

import pytest

from tests.kind.release import WITHOUT_CLIENT, wait_for

pytestmark = [pytest.mark.nightly, pytest.mark.alone]

RAFTCTL = "raftctl --config /config/client.yaml"
WORKERS = ("a", "b", "c")
TTL_S = 5
FAILOVER_S = 2  # what the guide tells clients to allow for an election


def start_worker(release, name):
    """The worker is not the container's first process, which would ignore a SIGKILL from inside."""
    register = f"{RAFTCTL} lock {name} --ttl-s {TTL_S} --put workers/{name} $(hostname)"
    release.start_client(name, "sh", "-c", f"{register} & echo $! >/tmp/pid; wait; sleep 600")


def changes(release):
    """What the watcher has printed: the Unix time, the key and the value."""
    lines = (line.split(" ", 1) for line in release.kubectl("logs", "watcher", "--timestamps").splitlines())
    printed = ((datetime.fromisoformat(at).timestamp(), json.loads(text)) for at, text in lines)
    return [(at_s, change["key"], change["value"]) for at_s, change in printed]


def test_only_the_key_of_a_killed_worker_goes_during_a_failover(new_home):
    release = new_home
    release.install(WITHOUT_CLIENT, "--wait")
    release.start_client("watcher", "sh", "-c", f"{RAFTCTL} --json watch workers/ --after 0")
    for name in WORKERS:
        start_worker(release, name)
    release.kubectl("wait", "--for=condition=Ready", "pod", "watcher", *WORKERS)
    wait_for(lambda: len(changes(release)) == len(WORKERS), 60, "three registrations")
    leader = json.loads(release.raftctl("status", "--json"))[0]["status"]["leader_id"]

    killed_s = float(release.kubectl("exec", "b", "--", "sh", "-c", "date +%s.%N; kill -9 $(cat /tmp/pid)"))
    release.kubectl("delete", "pod", leader)
    release.wait_until_ready()
    time.sleep(2 * TTL_S)  # long enough for any other lock to expire

    *registered, (gone_s, *gone) = changes(release)
    print(f"The key went {gone_s - killed_s:.2f} s after the kill.")
    assert sorted(change[1:] for change in registered) == [(f"workers/{name}", name) for name in WORKERS]
    assert gone == ["workers/b", None]
    assert gone_s - killed_s < TTL_S + FAILOVER_S
    assert release.raftctl("scan", "workers/") == "workers/a\ta\nworkers/c\tc\n"
