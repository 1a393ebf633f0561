"""Write the HTML report for a failed scenario, showing the servers, faults and messages of the whole run."""

import shutil
from collections.abc import Sequence
from pathlib import Path

from raft_zmq.errors import RaftLabError
from raftlab.simulation.core.failure import explain
from raftlab.simulation.core.run_folder import write_run
from raftlab.simulation.core.world import World
from raftlab.verdict.check import check_run
from raftlab.verdict.facts import Fault
from raftlab.verdict.parsers.lines import write_lines
from raftlab.verdict.reading.gather import FAULTS_FILE, REPORT_FILE, gather
from raftlab.verdict.report.page import write_report
from raftlab.verdict.verdict import Violation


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
