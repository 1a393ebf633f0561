"""What a node promises beyond safety (docs/reference/python-guarantees.md). Every seed checks all five.

1. Ready is true: ready.py.
2. No client starves: fairness.py, a table from which each seed draws a cell.
3. The loop waits only for its log: loop_files.py, which watches the whole run.
4. Retries are bounded: retries.py.
5. Writes keep their order: order.py.

All but the third need a healthy majority, so each gets a new cluster after the random faults (costly.py).
"""
