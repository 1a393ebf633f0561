"""Internal names of a release that were removed on purpose, by reason.

An entry is "module", "module:name", or "module:name.member" for a method, field or parameter, as
tests/unit/test_released_names.py prints it. That test rejects any name that docs, examples, templates or help offer.
"""

REMOVED = {
    "the checker returns findings as data, and finding_text.py words them": (
        "raftlab.checker.causes:Causes",
        "raftlab.checker.causes:Span",
        "raftlab.checker.client_words:lost_write",
        "raftlab.checker.primaries:cause",
        "raftlab.checker.traffic:Traffic",
        "raftlab.checker.verdict:by_cause",
    ),
    "promises.as_promised words a rule for the whole run": ("raftlab.checker.primaries:in_words",),
    "running pods need no stand-in for the proxy": ("raftlab.foreign.running:NoRelay",),
    "a course defines the lessons, and one grader tracks their results": (
        "raftlab.learning.class_rows:learner_of",
        "raftlab.learning.class_table:Task",
        "raftlab.learning.grade:Earlier",
    ),
}
