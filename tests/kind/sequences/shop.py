"""Watch the application of examples/kubernetes, which prints an invoice number for each acknowledged write."""

import re

from tests.kind.release import Release, wait_for

LOCK_TTL_S = 30
HANDOVER_S = 0.6 * LOCK_TTL_S  # without an outage, no replica waits for the lock to expire
INVOICE = re.compile(r"(?m)^\[pod/([^/]+)/\S+ (\S+) invoice (\d+) with token \d+$")


class Shop:
    """The invoices so far. If the cluster loses a write, the application issues its number a second time."""

    def __init__(self, store: Release) -> None:
        self.store = store
        self.lock_holder = ""
        self._lines: set[tuple[str, str, str]] = set()
        self._numbers: set[int] = set()

    def read_invoices(self) -> int:
        """Check the invoices that are new in the pods' logs, and return how many there are."""
        logs = self.store.kubectl("logs", "-l", "app=shop", "--prefix", "--timestamps", "--tail=-1", "--ignore-errors")
        new = set(INVOICE.findall(logs)) - self._lines
        self._lines |= new

        for pod, _, number in sorted(new, key=lambda line: line[1]):
            assert int(number) not in self._numbers, f"an acknowledged write was lost: {pod} repeats invoice {number}"
            self._numbers.add(int(number))
            self.lock_holder = pod
        return len(new)

    def wait_for_invoice(self, timeout_s: float = 3 * LOCK_TTL_S) -> None:
        """Wait for a new write. After an outage, the old lock may have to expire first."""
        self.read_invoices()
        wait_for(lambda: self.read_invoices() > 0, timeout_s, "a new invoice from the application")

    def last_number(self) -> int:
        return max(self._numbers)

    def allow_loss_after(self, kept_number: int) -> None:
        """Accept that later invoices are issued again. Call this while the cluster is down."""
        self.read_invoices()
        self._numbers = {number for number in self._numbers if number <= kept_number}
