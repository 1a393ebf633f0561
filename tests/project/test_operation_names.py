"""Each operation of the key-value store has all its parts, in the nodes and in the lab."""

from typing import get_args

import pytest

from raft_zmq.wire import commands, descriptions
from raft_zmq.wire.invocations import OperationName
from raftlab.clusters.workload import clients
from raftlab.simulation.core import clients as simulated
from raftlab.verdict.explaining import client_words
from raftlab.verdict.linearizability import history

STORED = get_args(commands.Operation)
WRAPPERS = {commands.SessionCommand, commands.TransactOnPrefixes, commands.ExtendedTransact}
NAMES = get_args(OperationName)


@pytest.mark.parametrize(
    ("place", "known", "expected"),
    [
        (
            "wire/descriptions.py: _TEXTS",
            descriptions._TEXTS,
            {*STORED, *get_args(commands.Command)} - WRAPPERS,
        ),
        ("workload/clients.py", {*clients.TEXT_WEIGHTS, *clients.NUMBER_WEIGHTS}, NAMES),
        ("simulation/core/clients.py", simulated.OPERATIONS, NAMES),
        ("verdict/explaining/client_words.py", client_words.DONE, NAMES),
        ("verdict/linearizability/history.py", {*history.OUTPUTS, "put"}, NAMES),
    ],
)
def test_operation_is_known(place, known, expected):
    assert set(known) == set(expected), place
