"""Runs the commands of the README's console blocks as a reader would, and checks what they print."""

import re
import shlex
import shutil
import zipfile
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from tests.infra.named_tests import ROOT
from tests.machines.conftest import shell
from tests.servers.foreign import HTTP, SERVERS
from tests.verdicts import stall_in_output, without_stall

README = ROOT / "README.md"


@dataclass(frozen=True)
class Step:
    """What a command of the README does."""

    prints: str  # a regular expression
    exit_code: int = 0
    prepare: Callable[[Path], None] | None = None  # what the text asks the reader to do first
    added: str = ""  # arguments for a command that cannot run inside a test
    needs_docker: bool = False  # the text says so


def export_submissions(folder: Path) -> None:
    with zipfile.ZipFile(folder / "moodle.zip", "w") as export:
        export.write(ROOT / "examples" / "my_raft.py", "Ana_48213_assignsubmission_file_/my_raft.py")


def describe_server(folder: Path) -> None:
    shutil.copy(SERVERS / "small_raft.py", folder / "my-server")
    node = "python3 {folder}/small_raft.py {i} none {peers}"
    (folder / "my-server" / "server.yaml").write_text(f"lacks: [snapshots]\nnode: {node}{HTTP}")
    for experiment in (folder / "experiments").glob("*.yaml"):  # `all` takes minutes, and tests/servers runs it
        if experiment.stem != "three-writes":
            experiment.unlink()


STEPS = {
    "make lab": Step(r"VERDICT: passed.*Next steps"),
    "make test": Step(r"make test-code: .*make test-lab: ", added="--dry-run"),
    "make .venv && source .venv/bin/activate": Step(r"Nothing to be done|is up to date"),
    "ansible-playbook site.yml --tags preflight,cluster,build": Step(r"✓ Build the images.*Done: "),
    "helm install raft ./chart --wait": Step(r"NAMESPACE: raft\nSTATUS: deployed", needs_docker=True),
    "ansible-playbook playbooks/collect_logs.yml": Step(r"✓ Collect the logs.*artifacts/\d+T\d+Z"),
    "raftlab experiment run leader-killed": Step(r"kill n1 \(leader\).*PASSED  leader-killed"),
    "raftlab new my_raft.py": Step(r"Wrote my_raft\.py"),
    "raftlab grade my_raft.py": Step(r"FAILED  NewerTerm", exit_code=1),
    "raftlab course new course/ --package git+URL --lesson 1-2 --maximum 10": Step(r"Start with course/README\.md"),
    "raftlab grade moodle.zip --course course/raft-course.yaml --table marks.csv": Step(
        r"10 points  Ana.*The grades are in marks\.csv", prepare=export_submissions
    ),
    "raftlab server new my-server/server.yaml": Step(r"Wrote my-server/server\.yaml"),
    "raftlab experiment run all --server my-server/server.yaml": Step(r"PASSED  three-writes", prepare=describe_server),
    "make lab SERVER=my-server/server.yaml": Step(r"PASSED  three-writes.*Next steps"),
    "raftctl local up --nodes 3 --dir /tmp/raft": Step(r"Started n1, n2, n3"),
    "export RAFTCTL_CONFIG=/tmp/raft/client.yaml": Step(r"\A\Z"),
    "raftctl put color blue": Step(r"\Aok\n\Z"),
    "raftctl local kill --dir /tmp/raft n1": Step(r"Killed n1\."),
    "raftctl get color": Step(r"\Ablue\n\Z"),
    "raftctl local down --dir /tmp/raft": Step(r"Stopped n2, n3"),
}


def commands(text: str) -> list[str]:
    """The commands in all code blocks, without comments. Blocks of output and of Python contain none."""
    blocks = re.findall(r"^ *```(\w*)\n(.*?)^ *```", text, re.MULTILINE | re.DOTALL)
    lines = [line for language, block in blocks if language not in ("text", "python") for line in block.splitlines()]
    return [re.sub(r"^\$ | +#.*", "", line) for line in lines]


def section(title: str) -> list[str]:
    """The commands under a heading of the README."""
    found = commands(README.read_text().partition(f"\n## {title}\n")[2].partition("\n## ")[0])
    assert found, title
    return found


class Terminal:
    """A shell that keeps its variables between commands. Its own files and the local cluster are in `scratch`."""

    def __init__(self, folder: Path, scratch: Path, **variables: str) -> None:
        self._folder, self._variables = folder, variables
        self._saved, self.cluster = shlex.quote(str(scratch / "variables.sh")), scratch / "raft"

    def run(self, command: str, exit_code: int = 0) -> str:
        """Return the output. An experiment that a stall made inconclusive is repeated."""
        script = f"""
            [ ! -e {self._saved} ] || source {self._saved}
            code=0; {command} || code=$?
            export -p > {self._saved}
            echo "exit code $code"
        """
        output = without_stall(
            lambda _: shell(script, self._folder, **self._variables),
            lambda output: stall_in_output(" ".join(output.split())),
        )
        printed, _, code = output.rpartition("exit code ")
        assert int(code) == exit_code, f"$ {command}\n{output}"
        return printed

    def follow(self, command: str) -> str:
        """Run a command of the README, and return its checked output."""
        step = STEPS[command]
        if step.prepare:
            step.prepare(self._folder)
        typed = f"{command.replace('/tmp/raft', str(self.cluster))} {step.added}"
        printed = self.run(typed, step.exit_code)
        print(f"$ {typed}\n{printed}")
        assert re.search(step.prints, printed, re.DOTALL), f"$ {typed}\n{printed}"
        return printed

    def stop_cluster(self) -> None:
        if self.cluster.exists():
            self.run(f"raftctl local down --dir {self.cluster}")
