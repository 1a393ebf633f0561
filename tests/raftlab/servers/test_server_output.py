"""What the nodes of a foreign server printed, beside the explanation of a mistake."""

from rich.console import Console

from raftlab.base.rules import ACKNOWLEDGED_WRITES
from raftlab.experiments.show import explain
from raftlab.verdict.explaining.finding_text import render as render_finding
from raftlab.verdict.facts import Run
from raftlab.verdict.findings import NodeCrashed, SplitBrain
from raftlab.verdict.report.page import render
from raftlab.verdict.verdict import Checked, Coverage, Verdict, of, to_check


def test_output_is_from_the_moment_of_the_explained_violation(tmp_path, capsys):
    output = tmp_path / "n1.out"
    output.write_text("2030-01-01T00:00:10Z first\n2030-01-01T00:00:20Z second\n")
    crash = NodeCrashed("n1", 1, at_ns=10)
    split = SplitBrain(("n1", "n2"), at_ns=20)
    rendered = (render_finding(finding, lambda second: f"2030-01-01T00:00:{second}Z") for finding in (crash, split))
    violations = tuple(of(ACKNOWLEDGED_WRITES, violation) for violation in rendered)
    check = to_check(ACKNOWLEDGED_WRITES, Checked(3, "", list(violations)))
    found = Verdict(ok=False, result="failed", violations=violations, coverage=Coverage(), checks=(check,))
    run = Run(outputs={"n1": output})
    assert explain(run, found, Console()) == violations[1].what, "the more serious one"
    printed = capsys.readouterr().out
    assert "split-brain" in printed
    assert "second" in printed
    assert "first" not in printed
    assert violations[1].usual_causes[0] in render(tmp_path, run, found)
