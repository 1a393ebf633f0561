"""Backticks in the lab's sentences become code, and nothing in them becomes markup."""

import pytest
from msgspec.structs import replace

from raftlab.base.rules import ELECTION_SAFETY
from raftlab.verdict.check import check_run
from raftlab.verdict.reading.gather import gather
from raftlab.verdict.report.page import render
from raftlab.verdict.verdict import Remedy, Violation, of
from tests.raftlab.verdict.verify_samples import Sample


def page_with(folder, text):
    """A page that has the text in seven places."""
    run = gather(Sample().write(folder))
    verdict = check_run(run)
    verdict = replace(
        verdict,
        checks=(replace(verdict.checks[0], name=ELECTION_SAFETY.title, detail=text, missing=(text,)),),
        violations=(of(ELECTION_SAFETY, Violation(what=text, why=(text,), usual_causes=(text,))),),
        not_tested=(text,),
        remedies=(Remedy(text, "make lab"),),
    )
    return render(folder, run, verdict).partition("<script")[0]


@pytest.mark.parametrize(
    ("text", "shown"),
    [
        ("Run `raftlab simulate`, or (`make lab`).", "Run <code>raftlab simulate</code>, or (<code>make lab</code>)."),
        ("It sent `<b>&</b>` to <i>", "It sent <code>&lt;b&gt;&amp;&lt;/b&gt;</code> to &lt;i&gt;"),
        ("The response `a`b` is odd.", "The response <code>a`b</code> is odd."),
        ("The key a`b`c has one ` more.", "The key a`b`c has one ` more."),
    ],
)
def test_code_is_marked_and_text_stays_text(tmp_path, text, shown):
    assert page_with(tmp_path, text).count(shown) == 7
