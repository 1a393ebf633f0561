"""The table in docs/lab/experiments.md: an injected bug, the experiment that shows it, and the broken rule."""

import re

from tests import ROOT

DOCUMENT = ROOT / "docs" / "lab" / "experiments.md"
ROWS = re.findall(r"^\| `([\w-]+)` \| `([\w-]+)` \| (.+) \|$", DOCUMENT.read_text(), re.MULTILINE)
