"""Run the benchmark of docs/operate/performance.md.

Only a whole run is published, and it replaces all published figures, so that no figure stands beside one from another
run. Every run writes the data behind its figures to build/performance/. The exit code is 1 if a measurement failed.
"""

import argparse
import subprocess
import sys
import time
import traceback
from datetime import UTC, datetime
from pathlib import Path

import msgspec

from raft_zmq.errors import RaftLabError
from tools.benchmark import beside, document, machine
from tools.benchmark.figures import Figure, Result, Run
from tools.benchmark.plan import FOLDER, Plan
from tools.benchmark.rows import LONG, ROWS, method

OTHERS_BUSY_MAX = 0.2  # share of the machine


def main() -> int:
    arguments = _arguments()
    plan = Plan(arguments.quick, arguments.feature)
    FOLDER.mkdir(parents=True, exist_ok=True)
    if arguments.beside:
        figures = beside.measure(arguments.beside.resolve(), plan)
        _print(figures)
        return int(not all(figure.reached for figure in figures))

    selected = ["features"] if arguments.feature else arguments.only
    run = Run(
        date=datetime.now(UTC).isoformat(timespec="seconds"),
        code=machine.commit(),
        machine=machine.describe(),
        versions=machine.versions(),
    )
    for name in selected or [name for name in ROWS if name not in LONG]:
        run.parts[name] = _measure(name, plan, run)

    if selected or plan.quick:
        print("\nNot published, because this was not a whole run.")
    elif not run.parts["compare"].picture:
        print("\nNot published, because the README and the picture need the comparison with etcd.")
    else:
        document.publish(run)
        print(f"\nPublished in {document.APPENDIX}.")
    return int(any(result.has_failed for result in run.parts.values()))


def _arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m tools.benchmark", description=__doc__, allow_abbrev=False)
    parser.add_argument("--quick", action="store_true", help="short run that only shows that the benchmark works")
    choice = parser.add_mutually_exclusive_group().add_argument
    choice("--only", nargs="+", choices=ROWS, help="parts to measure (default: all except those that take long)")
    choice("--feature", metavar="TEXT", default="", help="measure only the features whose name contains this text")
    choice("--beside", metavar="CHECKOUT", type=Path, help="compare throughput with another checkout that has a .venv")
    return parser.parse_args()


def _measure(name: str, plan: Plan, run: Run) -> Result:
    """Measure and print one part, and add etcd's version to the run."""
    title, how = method(ROWS[name])
    print(f"\n{name}: {title}", flush=True)
    if name == "compare" and not plan.quick:
        machine.wait_for_low_load()  # load affects the 99th percentile of etcd
    result = Result(title=title, method=how, others_busy_before=machine.others_busy())

    start_s = time.monotonic()
    try:
        measured = ROWS[name].measure(plan)
    except (RaftLabError, OSError, subprocess.TimeoutExpired, AssertionError) as error:
        traceback.print_exc()
        result.error = type(error).__name__
        return result
    result.seconds = round(time.monotonic() - start_s, 1)

    result.figures, result.comparisons, result.doubts = measured.figures, measured.comparisons, measured.doubts
    result.picture = measured.raw.get("compare", {})
    if result.others_busy_before > OTHERS_BUSY_MAX:
        result.doubts.append("the machine was under background load, which lowers throughput and raises latency")
    if measured.etcd:
        run.versions["etcd"] = measured.etcd
    (FOLDER / f"{name}.json").write_bytes(msgspec.json.encode(measured))

    _print(result.figures)
    for doubt in result.doubts:
        print(f"  doubtful: {doubt}")
    print(f"  in {result.seconds:.0f} s; other processes used {result.others_busy_before:.0%} of the machine before")
    return result


def _print(figures: list[Figure]) -> None:
    for figure in figures:
        met = {True: "met", False: "NOT MET", None: ""}[figure.reached]
        print(f"  {figure.what:62} {figure.result:>18}  {figure.target:8} {met:7} {figure.note}".rstrip())


if __name__ == "__main__":
    sys.exit(main())
