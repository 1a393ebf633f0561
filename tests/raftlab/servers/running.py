"""Run `raftlab` with a foreign server, as a user does."""

import shlex
import subprocess
import sys
from pathlib import Path

from tests.raftlab.experiments.verdicts import stall_in_output, without_stall

SERVERS = Path(__file__).with_name("samples")
HTTP = """
client:
  put: {method: PUT, url: "http://{node}/{key}", body: "{value}"}
  get: {url: "http://{node}/{key}"}
  not_done: [421]
"""

# A passing check also says "without a quorum".
WITHOUT_QUORUM = r"acknowledged [\d,]+ writes without a quorum"

# By mistake of small_raft.py: the experiment that finds it, and a pattern for what the output says.
MISTAKES = {
    "acknowledges-alone": ("leader-isolated", WITHOUT_QUORUM),
    "never-syncs": ("power-failure", "lost-write"),
    "ignores-failed-syncs": ("failing-disk", "lost-write"),
    "stale-reads": ("follower-isolated", "stale-read"),
    "mixed-answers": ("concurrent-writes", "misrouted-response"),
    "done-after-time-limit": ("leader-isolated", "lost-write"),
    "nothing-after-time-limit": ("leader-isolated", "stale-read"),
    # In the end, one leader's writes are lost, both leaders remain, or their nodes keep different values.
    "votes-twice": ("split-votes", "lost-write|split brain|still disagree on key \\S+ in the final reads"),
    "loses-newest": ("leader-killed", "lost-write"),
    "hangs-after-pause": ("leader-paused", "did not respond. It printed: "),
}


def quoted(*words):
    return " ".join(shlex.quote(str(word)) for word in words)


def write_server(folder, mistake="none", more=""):
    """Describe small_raft.py in server.yaml."""
    node = quoted(sys.executable, SERVERS / "small_raft.py")
    (folder / "server.yaml").write_text(f"lacks: [snapshots]\nnode: {node} {{i}} {mistake} {{peers}}{HTTP}{more}\n")


def raftlab(folder, *arguments):
    """Return the exit code and the output, without line breaks. An experiment is repeated after a stall."""
    return without_stall(lambda _: _run_once(folder, arguments), lambda outcome: stall_in_output(outcome[1]))


def _run_once(folder, arguments):
    command = [sys.executable, "-m", "raftlab", *arguments]
    done = subprocess.run(command, cwd=folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    return done.returncode, " ".join(done.stdout.split())


def run_experiment(folder, name):
    return raftlab(folder, "experiment", "run", name, "--server", "server.yaml")
