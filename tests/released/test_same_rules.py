"""Until an upgrade is final, this version applies each entry as the last release does.

The digests cover only the entries, so no running cluster would notice a difference.
"""

import random

import pytest

from raft_zmq.requests.upgrade import OLDEST_VERSION
from raft_zmq.wire.frames import NODE_PROTOCOL_VERSION
from tests.released import random_log
from tests.support.sampling import sweep

pytestmark = pytest.mark.processes

FORMATS = range(OLDEST_VERSION, NODE_PROTOCOL_VERSION)


@pytest.mark.parametrize("seed", sweep(range(5), 1))
@pytest.mark.parametrize("data_format", sweep(FORMATS, FORMATS[-1]))
def test_random_log_has_the_outcomes_and_states_of_the_last_release(old, capsys, data_format, seed):
    wanted = old.run(random_log.__file__, str(data_format), str(seed)).decode()

    random_log.print_log(data_format, random.Random(seed))

    for found, line in zip(capsys.readouterr().out.splitlines(), wanted.splitlines(), strict=True):
        assert found == line
