"""Check that client histories are linearizable: clients see one copy of the data (Herlihy & Wing 1990).

`history.py` reads the records, and `model.py` defines each operation's effect on a key. The operations on a key must
have an order that is consistent with every response. If values are unique, `periods.py` decides this quickly; otherwise
`search.py` searches for an order. If none exists, `explain.py` finds the first response that fits no order, and
`lost.py` finds the first read that misses an acknowledged write. These two only explain a verdict.

`stale_reads.py` and `final_state.py` reduce the weaker guarantees to linearizability, so the same search decides them.
"""

from raftlab.base.history import Operation
from raftlab.verdict.linearizability.check import KeyVerdict, check_history, initial_writes
from raftlab.verdict.linearizability.explain import Explanation
from raftlab.verdict.linearizability.history import HistoryError, read_history
from raftlab.verdict.linearizability.lost import Loss
from raftlab.verdict.linearizability.search import SearchOutcome

__all__ = [
    "Explanation",
    "HistoryError",
    "KeyVerdict",
    "Loss",
    "Operation",
    "SearchOutcome",
    "check_history",
    "initial_writes",
    "read_history",
]
