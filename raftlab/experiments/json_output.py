"""Machine-readable results of `raftlab experiment run`, for CI systems and other programs."""

import contextlib
import sys
from collections.abc import Callable, Iterator, Sequence

import click
import msgspec

from raft_zmq.errors import RaftLabError
from raftlab.experiments.markdown import code, folded, paragraphs, table
from raftlab.experiments.summary import Coverage, Row, overall

INTERRUPTED = "The run was interrupted."


@contextlib.contextmanager
def json_output(rows: Sequence[Row], cover: Callable[[], Coverage] = lambda: Coverage([], [])) -> Iterator[None]:
    """Print the rows as one JSON object at the end, even after an error. All other output goes to standard error."""
    output, problem = sys.stdout, INTERRUPTED
    try:
        with contextlib.redirect_stdout(sys.stderr):
            yield
        problem = ""
    except (RaftLabError, click.ClickException) as error:
        problem = str(error)
        raise
    except Exception as error:
        problem = f"The lab raised {type(error).__name__}: {error}"
        raise
    finally:
        result = "inconclusive" if problem and overall(rows) == "passed" else overall(rows)
        coverage = cover()
        found = {
            "result": result,
            "error": problem,
            "interrupted": problem == INTERRUPTED,
            "experiments": [row._asdict() for row in rows],
            **coverage._asdict(),
            "markdown": _as_markdown(result, problem, rows, coverage),
        }
        click.echo(msgspec.json.format(msgspec.json.encode(found, enc_hook=str)), file=output)


def _as_markdown(result: str, problem: str, rows: Sequence[Row], coverage: Coverage) -> str:
    """The results as Markdown: either the error, or a table and the evidence for each failure."""
    return paragraphs(
        f"### Experiments: {result}",
        code([problem]) if problem else "",
        table(("result", "experiment", "why"), [(row.status, row.name, row.why) for row in rows]) if rows else "",
        folded("Not covered", coverage.not_covered),
        *(f"#### {row.name}\n\n{row.evidence}" for row in rows if row.evidence),
    )
