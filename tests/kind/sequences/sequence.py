"""Draw an order of the procedures, and perform them."""

import random
import time
from collections.abc import Callable

from tests.kind.sequences import procedures
from tests.kind.sequences.admin import Admin
from tests.kind.sequences.promises import check_promises

Procedure = Callable[[Admin], None]

# The procedures of a row keep their order, but others may come between them.
ROWS = (
    (procedures.scale_up, procedures.scale_down),
    (procedures.add_client, procedures.revoke_client),
    (procedures.raise_memory_limit,),
    (procedures.drain,),
    (procedures.replace_disk,),
    (procedures.recover,),
    (procedures.rotate_secret,),
    (procedures.replace_leaked_secret,),
    (procedures.reinstall,),
    (procedures.restore_scheduled_backup,),
    (procedures.lose_namespace,),
)


def draw(seed: int) -> list[Procedure]:
    """Return every procedure once, and a failed upgrade right after the rotation."""
    rng = random.Random(seed)
    remaining = {row: iter(row) for row in ROWS}
    turns = [row for row in ROWS for _ in row]
    rng.shuffle(turns)
    sequence = [next(remaining[row]) for row in turns]

    # Its rollback must not bring back the retired secret.
    sequence.insert(sequence.index(procedures.rotate_secret) + 1, procedures.fail_upgrade)
    return sequence


def perform(admin: Admin, sequence: list[Procedure]) -> None:
    """Check the promises at the start, and after each procedure."""
    print("Sequence:", ", ".join(procedure.__name__ for procedure in sequence))
    check_promises(admin)

    for procedure in sequence:
        start_s = time.monotonic()
        admin.write_marker()
        procedure(admin)
        check_promises(admin)
        print(f"Passed: {procedure.__name__}, in {time.monotonic() - start_s:.0f} s", flush=True)
