"""Check that client histories are linearizable: clients see one copy of the data (Herlihy & Wing 1990).

`history.py` reads the records. `model.py` defines the effect of each operation on a key. The operations of a key must
have an order that is consistent with every response. If the values are unique, `periods.py` decides quickly whether
there is one; otherwise, `search.py` searches for it. If there is none, `explain.py` finds the first response that fits
no order, and `lost.py` the first read that misses an acknowledged write.
"""

from raftlab.checker.linearizability.check import KeyVerdict, check_history, initial_writes
from raftlab.checker.linearizability.explain import Explanation
from raftlab.checker.linearizability.history import HistoryError, read_history
from raftlab.checker.linearizability.lost import Durability, Loss, durability
from raftlab.checker.linearizability.search import Outcome
from raftlab.history import Operation

__all__ = [
    "Durability",
    "Explanation",
    "HistoryError",
    "KeyVerdict",
    "Loss",
    "Operation",
    "Outcome",
    "check_history",
    "durability",
    "initial_writes",
    "read_history",
]
