"""Measure the rows of docs/operate/performance.md.

A full run updates the document and docs/reference/performance/results.json. A quick run changes neither. Both write the
data behind their figures to build/performance/. The exit code is 1 if a row could not be measured.
"""

import argparse
import subprocess
import sys
import time
import traceback
from datetime import UTC, datetime

import msgspec

from raft_zmq.errors import RaftLabError
from tests.performance import document, machine, picture
from tests.performance.figures import Result
from tests.performance.plan import FOLDER, Plan
from tests.performance.rows import LONG, ROWS, method

OTHERS_BUSY_MAX = 0.2  # share of the machine


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.performance", description=__doc__, allow_abbrev=False)
    parser.add_argument("--quick", action="store_true", help="short run that only shows that the benchmark works")
    parser.add_argument(
        "--only", nargs="+", choices=ROWS, help="rows to measure (default: all except those that take long)"
    )
    arguments = parser.parse_args()
    FOLDER.mkdir(parents=True, exist_ok=True)
    names = arguments.only or [name for name in ROWS if name not in LONG]
    measured = {name: _measure(name, Plan(arguments.quick)) for name in names}
    results = {name: result for name, result in measured.items() if result is not None}
    if results and not arguments.quick:
        document.update(results)
        print(f"\nupdated {document.APPENDIX}")
    return int(len(results) < len(names))


def _measure(name: str, plan: Plan) -> Result | None:
    """Measure and print one row. Return None after an error."""
    print(f"\n{name}: {method(ROWS[name])[0]}", flush=True)
    if name == "compare" and not plan.quick:
        machine.wait_for_low_load()  # load affects the 99th percentile of etcd
    result = Result(
        date=datetime.now(UTC).isoformat(timespec="seconds"),
        seconds=0.0,
        code=machine.commit(),
        machine=machine.describe(),
        versions=machine.versions(),
        load_1m_before=machine.load_1m(),
        others_busy_before=machine.others_busy(),
    )
    start_s = time.monotonic()
    try:
        measured = ROWS[name].measure(plan)
    except (RaftLabError, OSError, subprocess.TimeoutExpired, AssertionError):
        traceback.print_exc()
        return None
    result.seconds = round(time.monotonic() - start_s, 1)
    result.figures, result.doubts = measured.figures, measured.doubts
    if result.others_busy_before > OTHERS_BUSY_MAX:
        result.doubts.append("the machine was under background load, which lowers throughput and raises latency")
    if measured.etcd:
        result.versions["etcd"] = measured.etcd
    (FOLDER / f"{name}.json").write_bytes(msgspec.json.encode(measured.raw))
    if "compare" in measured.raw and not plan.quick:
        document.PICTURE.write_text(picture.draw(measured.raw["compare"]))
    for figure in result.figures:
        met = {True: "met", False: "NOT MET", None: ""}[figure.reached]
        print(f"  {figure.what:62} {figure.result:>18}  {figure.target:8} {met:7} {figure.note}".rstrip())
    for doubt in result.doubts:
        print(f"  doubtful: {doubt}")
    print(f"  in {result.seconds:.0f} s; other processes used {result.others_busy_before:.0%} of the machine before")
    return result


if __name__ == "__main__":
    sys.exit(main())
