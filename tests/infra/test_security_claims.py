"""Every setting and metric that docs/operate/security.md names exists."""

import re

import pytest

from raft_zmq.settings import Settings
from raft_zmq.transport.rejections import TransportCounters
from tests.infra.named_tests import ROOT

pytestmark = pytest.mark.smoke

TEXT = (ROOT / "docs" / "operate" / "security.md").read_text()
SETTINGS = re.findall(r"\(`(\w+_(?:max|s))`\)", TEXT)


def test_every_setting_it_names_exists() -> None:
    assert SETTINGS
    assert [name for name in SETTINGS if name not in Settings.__struct_fields__] == []


def test_every_transport_metric_it_names_is_counted() -> None:
    named = set(re.findall(r"`raft_transport_(\w+)_total", TEXT))
    assert named
    assert named <= set(TransportCounters.__struct_fields__)
