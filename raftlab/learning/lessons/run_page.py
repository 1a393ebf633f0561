"""Write the HTML report for a failed scenario, showing the servers, faults and messages of the whole run."""

import shutil
from collections.abc import Sequence
from pathlib import Path

from raft_zmq.errors import RaftLabError
from raftlab.checker.check import check_run
from raftlab.checker.facts import Fault
from raftlab.checker.formats.lines import write_lines
from raftlab.checker.reading.gather import FAULTS_FILE, REPORT_FILE, gather
from raftlab.checker.verdict import Violation
from raftlab.report.page import write_report
from raftlab.simulator.failure import explain
from raftlab.simulator.run_folder import write_run
from raftlab.simulator.world import World


def write(folder: Path, world: World, faults: Sequence[Fault], violation: Violation) -> str:
    """Replace the folder's contents with this run. Return the report's path, or the reason it was not written."""
    try:
        shutil.rmtree(folder, ignore_errors=True)
        write_run(folder, world, explain(violation, world))
        write_lines(folder / FAULTS_FILE, faults)
        run = gather(folder)
        write_report(folder, run, check_run(run))
        return str(folder / REPORT_FILE)
    except OSError as error:
        return f"none: cannot write {error.filename}: {error.strerror}"
    except RaftLabError as error:
        return f"none: {error}"
    except Exception as error:  # noqa: BLE001 - the remaining scenarios must still earn their points
        return f"none, because of a bug in raftlab: {type(error).__name__}: {error}"
