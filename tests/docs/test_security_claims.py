"""Every setting and metric that the pages about security and limits name exists."""

import re

from raft_zmq.settings import Settings
from raft_zmq.transport.rejections import TransportCounters
from tests import ROOT

TEXT = "".join((ROOT / "docs" / page).read_text() for page in ("operate/security.md", "reference/python-guarantees.md"))
SETTINGS = re.findall(r"\(`(\w+_(?:max|s))`\)", TEXT)


def test_every_setting_it_names_exists() -> None:
    assert SETTINGS
    assert [name for name in SETTINGS if name not in Settings.__struct_fields__] == []


def test_every_transport_metric_it_names_is_counted() -> None:
    named = set(re.findall(r"`raft_transport_(\w+)_total", TEXT))
    assert named
    assert named <= set(TransportCounters.__struct_fields__)
