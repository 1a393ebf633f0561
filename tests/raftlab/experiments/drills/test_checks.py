"""A drill counts as solved only with evidence."""

from contextlib import nullcontext
from types import SimpleNamespace
from unittest.mock import create_autospec

import pytest

from raft_zmq.errors import NotDoneError, RejectedError
from raftlab.experiments.drills.command import PLACES
from raftlab.experiments.drills.situation import DrillCluster
from raftlab.experiments.drills.table import DRILLS

TIMEOUT = NotDoneError("No response from a leader within 2 s.")


@pytest.mark.parametrize(
    ("error", "rejection", "server_key", "solved"),
    [
        (RejectedError("not_allowed", "That name has been revoked."), "", b"old", True),
        (TIMEOUT, "it says no", b"old", True),
        (TIMEOUT, "", b"old", False),
        (TIMEOUT, "", b"new", True),
    ],
)
def test_silence_alone_revokes_no_leaked_key(error, rejection, server_key, solved):
    def get(_key):
        raise error

    def client(file=""):
        keys = SimpleNamespace(servers=(b"old" if file else server_key,))
        view = SimpleNamespace(addresses=lambda: ["n1", "n2"], rejection_by={"n1": "", "n2": rejection}.get)
        engine, config = SimpleNamespace(view=view), SimpleNamespace(keys=keys)
        return nullcontext(SimpleNamespace(get=get, engine=engine, config=config))

    cluster = SimpleNamespace(client=client)
    (drill,) = (drill for drill in DRILLS if drill.name == "leaked-key")
    assert (not [*drill.check(cluster)]) == solved


@pytest.mark.parametrize("place", PLACES)
def test_each_place_can_prepare_its_drills(place):
    """mypy compares `prepare` with the type of its drill, but not with the places in `ways`."""
    cluster = create_autospec(PLACES[place], instance=True)
    for drill in DRILLS:
        if place in drill.ways and drill.prepare not in vars(DrillCluster).values():
            drill.prepare(cluster)
