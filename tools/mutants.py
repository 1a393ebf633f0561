"""Print the one-line changes to a package that its own fast tests do not notice: `python -m tools.mutants`."""

import collections
import contextlib
import io
import os
import shutil
import subprocess
import sys
from pathlib import Path
from random import Random
from typing import Final

import click
from mutmut.mutation.diff_apply import get_diff_for_mutant
from mutmut.stats import status_by_exit_code

_ROOT: Final = Path(__file__).resolve().parent.parent
_TESTS: Final = {
    "raft_zmq/core": "tests/raft_zmq/core",
    "raft_zmq/state_machine": "tests/raft_zmq/state_machine",
    "raft_zmq/requests": "tests/raft_zmq/requests",
    "raftlab/verdict/checks": "tests/raftlab/verdict",
    "raftlab/experiments/judging": "tests/raftlab/experiments",
    "raftlab/clusters/evidence": "tests/raftlab/clusters tests/chart/test_probe_pod.py",
    "raftlab/clusters/backups": "tests/raftlab/clusters/backups",
}
_NOTICED: Final = ("killed", "timeout")  # a mutant that loops forever fails its test too


def _copy_checkout(folder: Path) -> None:
    """Copy the checkout, because mutmut reads its settings from the current folder and writes its files there."""
    git = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    names = subprocess.run(git, cwd=_ROOT, check=True, capture_output=True, text=True).stdout.split("\0")

    shutil.rmtree(folder, ignore_errors=True)
    for name in names:
        if (_ROOT / name).is_file():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy2(_ROOT / name, folder / name)


def _write_settings(folder: Path, package: str) -> None:
    source = package.partition("/")[0]
    settings = {
        "source_paths": [source],
        "only_mutate": [f"{package}/*"],
        "also_copy": [path.name for path in folder.iterdir() if path.name != source],
        "pytest_add_cli_args_test_selection": ["-m", "fast", *_TESTS[package].split()],
        # pytest starts once for each mutant, so it loads and prints as little as possible.
        "pytest_add_cli_args": ["--disable-plugin-autoload", "-p", "timeout", "--assert=plain", "--tb=line"],
    }

    with (folder / "pyproject.toml").open("a", encoding="utf-8") as file:
        file.write("\n[tool.mutmut]\nuse_git_change_detection = false\n")
        file.writelines(f"{name} = {values!r}\n" for name, values in settings.items())


def _create_mutants(jobs: int) -> None:
    """`mutmut run` would do this too, but a sample needs the names first."""
    from mutmut.__main__ import create_mutants  # the import reads the settings

    with contextlib.redirect_stdout(io.StringIO()):  # it prints the name of every file
        create_mutants(jobs)


def _statuses(patterns: tuple[str, ...]) -> dict[str, str]:
    """The status of each mutant whose name matches one of the patterns, or of all without a pattern."""
    from mutmut.__main__ import collect_source_file_mutation_data

    mutants, _ = collect_source_file_mutation_data(mutant_names=patterns)
    return {name: status_by_exit_code[exit_code] for _, name, exit_code in mutants}


def _print_report(package: str, statuses: dict[str, str], total: int) -> None:
    survivors = sorted(name for name, status in statuses.items() if status not in _NOTICED)
    for name in survivors:
        print(f"# {name}: {statuses[name]}\n{get_diff_for_mutant(name)}\n")

    counts = ", ".join(f"{status}: {count}" for status, count in collections.Counter(statuses.values()).most_common())
    noticed = len(statuses) - len(survivors)
    print(f"{package}: tried {len(statuses)} of {total} mutants ({counts}).")
    print(f"The tests noticed {noticed} ({noticed / len(statuses):.1%}) and missed {len(survivors)}.")


def _check_floor(statuses: dict[str, str], floor_percent: float) -> None:
    noticed = sum(status in _NOTICED for status in statuses.values())
    if 100 * noticed < floor_percent * len(statuses):
        raise click.ClickException(f"The tests noticed less than {floor_percent:g}%. Add tests for the mutants above.")


@click.command()
@click.argument("package", type=click.Choice(list(_TESTS)))
@click.argument("patterns", nargs=-1)
@click.option("--sample", type=click.IntRange(min=1), help="Number of random mutants to try (default: all).")
@click.option("--seed", default=1, help="Seed of the sample (default: 1).")
@click.option("--jobs", default=os.cpu_count(), help="Number of processes (default: one per CPU).")
@click.option("--floor", default=0.0, help="Percentage of mutants that the tests must notice (default: 0).")
def main(package: str, patterns: tuple[str, ...], sample: int | None, seed: int, jobs: int, floor: float) -> None:
    """Run mutmut on PACKAGE. PATTERNS select mutants by name, such as '*.elections.*'."""
    folder = _ROOT / "build" / "mutants" / Path(package).name
    _copy_checkout(folder)
    _write_settings(folder, package)
    os.chdir(folder)

    _create_mutants(jobs)
    names = sorted(_statuses(patterns))
    if sample is not None and sample < len(names):
        names = Random(seed).sample(names, sample)

    log = folder / "mutmut.log"
    print(f"Trying {len(names)} mutants. The progress is in {log}.", file=sys.stderr)
    with log.open("wb") as output:
        mutmut = [sys.executable, "-m", "mutmut", "run", f"--max-children={jobs}", *names]
        if subprocess.run(mutmut, stdout=output, stderr=output).returncode:
            raise click.ClickException(f"mutmut failed:\n{log.read_text(encoding='utf-8')[-3000:]}")

    statuses = _statuses(())
    tried = {name: statuses[name] for name in names}
    _print_report(package, tried, len(statuses))
    _check_floor(tried, floor)


if __name__ == "__main__":
    main()
