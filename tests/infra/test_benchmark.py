"""What `make bench` publishes. Its parts are stand-ins that return at once."""

import shutil
import sys
from types import SimpleNamespace

import pytest

from tests.performance import __main__ as benchmark
from tests.performance import document, figures, machine, pairs
from tests.performance.figures import Figure, Measured

pytestmark = pytest.mark.smoke


def compare(_) -> Measured:
    def run(load):
        return {"ops": 1, "ops_per_s": 111.0 * load.clients, "p50_ms": 1.5, "p99_ms": 3.0, "errors": 0, "unknown": 0}

    cells = pairs.measure_cells(run, run, 1, 1.0)
    found = [pairs.throughput(cell, "client", None) for cell in cells]
    return Measured(figures=found, raw={"compare": {"cells": cells, "etcd": "9.9"}}, etcd="9.9")


def failover(_) -> Measured:
    return Measured(figures=[Figure(what="median", value=0.5)], raw={})


def planned(_) -> Measured:
    raise AssertionError


@pytest.fixture
def published(tmp_path, monkeypatch):
    """Run the benchmark on copies of the published files. Returns its exit code, and the files that it changed."""
    files = {name: getattr(document, name) for name in ("README", "APPENDIX", "RESULTS", "PICTURE")}
    for name, file in files.items():
        monkeypatch.setattr(document, name, tmp_path / file.name)
        shutil.copy(file, tmp_path)
    parts = {part.__name__: SimpleNamespace(measure=part, __doc__="Title.") for part in (compare, failover, planned)}
    monkeypatch.setattr(benchmark, "ROWS", parts)
    monkeypatch.setattr(benchmark, "FOLDER", tmp_path)
    monkeypatch.setattr(machine, "describe", lambda: {"cores": 2, "processor": "any"})
    monkeypatch.setattr(machine, "others_busy", lambda: 0.0)
    monkeypatch.setattr(machine, "wait_for_low_load", lambda: None)

    def run(*arguments: str) -> tuple[int, list[str]]:
        monkeypatch.setattr(sys, "argv", ["bench", *arguments])
        code = benchmark.main()
        return code, [name for name, file in files.items() if file.read_bytes() != (tmp_path / file.name).read_bytes()]

    return run


def test_part_of_a_run_is_not_published(published):
    assert published("--only", "compare", "failover") == (0, [])
    assert published("--quick") == (1, [])


def test_whole_run_leaves_no_earlier_figure_even_of_a_part_that_failed(published):
    assert published() == (1, ["README", "APPENDIX", "RESULTS", "PICTURE"])

    parts = figures.read(document.RESULTS).parts
    assert {name: len(part.figures) for name, part in parts.items()} == {"compare": 8, "failover": 1, "planned": 0}
    assert "This part failed" in document.APPENDIX.read_text()
