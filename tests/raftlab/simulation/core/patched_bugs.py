"""Known bugs for tests of whole nodes, which create their own core."""

import pkgutil
from contextlib import AbstractContextManager
from typing import Any
from unittest.mock import patch

from raftlab.simulation.core.known_bugs import BUGS


def patched(name: str) -> AbstractContextManager[Any]:
    """Replace the function in its module, inside the `with` block."""
    bug = next(bug for bug in BUGS if bug.name == name.replace("-", "_"))
    return patch(bug.replaces, bug.instead_of(pkgutil.resolve_name(bug.replaces)))
