"""Copies of examples/assignment, each with at most one mistake."""

import shutil
from pathlib import Path

from tests import ROOT

EXAMPLE = ROOT / "examples" / "assignment"
PROGRAMS = ("cmd/server/server", "cmd/client/client", "lab-client")

_VOLUME = """\
          volumeMounts:
            - name: data
              mountPath: /data
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 100Mi
"""

# The file, the correct text, and its replacement.
MISTAKES = {
    "wrong_selector": ("raft.yaml", "  selector:\n    app: raft\n", "  selector:\n    app: rafts\n"),
    "no_volume": ("raft.yaml", _VOLUME, ""),
    # The leader commits what it alone has stored, so it still acknowledges writes while it is isolated.
    "broken_rule": ("internal/raft/replication.go", "majority := n.size/2 + 1", "majority := 1"),
}


def copy_example(folder: Path, mistake: str = "") -> Path:
    """Copy the example into `folder`, without compiled programs, and return the path of its server.yaml."""
    shutil.copytree(EXAMPLE, folder, dirs_exist_ok=True)
    for program in PROGRAMS:
        (folder / program).unlink(missing_ok=True)

    if mistake:
        name, correct, wrong = MISTAKES[mistake]
        text = (folder / name).read_text()
        assert text.count(correct) == 1, f"{mistake} does not apply to {name}"
        (folder / name).write_text(text.replace(correct, wrong))
    return folder / "server.yaml"
