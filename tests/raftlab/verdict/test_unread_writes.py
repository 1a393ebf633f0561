"""A write that no read follows was not tested."""

import pytest

from raftlab.base.history import Operation
from raftlab.verdict.check import check_run
from raftlab.verdict.facts import Histories, Run


@pytest.mark.parametrize(
    ("read_keys", "not_tested"),
    [("a", ("The loss of 2 of 3 acknowledged writes, because no read followed.",)), ("abc", ())],
)
def test_unread_writes_are_not_tested(read_keys, not_tested):
    done = {"client": "c1", "result": "ok"}
    writes = [Operation(**done, id=n, op="put", key=key, value=key, call=n, return_=4) for n, key in enumerate("abc")]
    reads = [
        Operation(**done, id=n, op="get", key=key, output=key, call=n, return_=9) for n, key in enumerate(read_keys, 5)
    ]

    verdict = check_run(Run(histories=Histories([*writes, *reads])))

    assert (verdict.result, verdict.not_tested) == ("passed", not_tested)
