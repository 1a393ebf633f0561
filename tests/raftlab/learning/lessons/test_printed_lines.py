"""The output of a scenario's cases does not look like that of one server."""

from raftlab.learning.runtime.program import SEPARATOR, RunRecord


def test_only_cases_that_print_are_separated():
    record = RunRecord()
    for text in ("", "candidate\nleader", "", "leader", ""):
        record.begin_case()
        record.print("n1", text)

    assert record.printed() == ["n1: candidate", "n1: leader", SEPARATOR, "n1: leader"]
