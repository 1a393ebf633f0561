"""A GitHub Actions workflow that runs the experiments against a server on every push."""

import os
import shlex
from pathlib import Path

from raftlab.base.installed import address

TEMPLATE = Path(__file__).with_name("github_workflow.yml")
PLACE = Path(".github", "workflows", "raft.yml")
ADDRESS = "ADDRESS"  # placeholder for when this installation does not know its repository URL


def workflow_for(file: Path) -> dict[Path, str]:
    """Map the workflow's path to its contents. It goes in the repository root, or else next to server.yaml."""
    here = file.resolve().parent
    top = next((folder for folder in (here, *here.parents) if (folder / ".git").exists()), here)
    server = shlex.quote(str(file.resolve().relative_to(top)))
    text = TEMPLATE.read_text(encoding="utf-8")
    return {
        Path(os.path.relpath(top)) / PLACE: text.replace("@PACKAGE@", address() or f"git+{ADDRESS}").replace(
            "@SERVER@", server
        )
    }
