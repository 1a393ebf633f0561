"""Compare the checker with brute force on small seeded histories. The two share no code, on purpose.

For a longer run: python -m tests.raftlab.verdict.differential COUNT [FIRST_SEED]
"""

import math
import random
import re
import sys
from collections import Counter
from functools import cache

from msgspec import UNSET
from msgspec.structs import replace

from raftlab.base.history import Operation
from raftlab.verdict.checks import clients
from raftlab.verdict.facts import Histories, Run

MIXES = ["put", "put cas", "put cas delete", "append", "put append", "incr", "put incr", "put cas append incr delete"]
BUGS = ["none", "stale", "stale", "wrong", "twice", "aborted", "lost", "diverged"]
WRONG_VALUES = ("unwritten-value", "aborted-read", "duplicate-write", "counter-out-of-range")
FINAL_NS = 10**10


def apply(state, operation):
    """The new value of the key, and the output."""
    value = operation.value
    match operation.op:
        case "get":
            return state, state
        case "put":
            return value, UNSET
        case "delete":
            return None, state is not None
        case "cas":
            return (value, True) if state == operation.expected else (state, False)
        case "append":
            longer = (state or "") + value
            return longer, len(longer.encode())

    if state is not None and not re.fullmatch(r"-?\d+", state):
        return state, None
    total = int(state or 0) + value
    return str(total), total


def fits(operation, output):
    if operation.result != "ok":
        return True
    if operation.output is UNSET:
        return output is not None  # a rejected increment must be recorded as such
    return operation.output == output


def has_order(initial, current, stale=()):
    """Try every order. The `stale` reads may take effect at any time before they return."""
    operations = [operation for operation in current if operation.result != "fail"]
    operations += [replace(read, call=0) for read in stale]
    ends = [operation.return_ or math.inf for operation in operations]

    @cache
    def search(left, state):
        limit = min([ends[at] for at in left], default=math.inf)
        if limit == math.inf:
            return True
        for at in left:
            if operations[at].call <= limit:
                after, output = apply(state, operations[at])
                if fits(operations[at], output) and search(left - {at}, after):
                    return True
        return False

    return search(frozenset(range(len(operations))), initial)


class Recording:
    """Up to eight operations and three final reads, on a store that may have a bug."""

    def __init__(self, seed):
        self.rng = rng = random.Random(seed)
        self.mix = rng.choice(MIXES).split()
        self.bug = rng.choice(BUGS)
        self.has_unique_values = rng.random() < 0.6
        self.has_outputs = rng.random() < 0.4
        self.nodes = ["n1", "n2", "n3"] if rng.random() < 0.6 else ["", "", ""]
        self.initial = rng.choice([None] * 9 + ["0", "z", ""])
        self.states = [self.initial]
        self.writes = []
        self.reads = []

        for number in range(rng.randint(2, 8)):
            call = 1000 + number * 100 - rng.choice([10, 10, 50, 250])
            end = 1000 + number * 100 + rng.choice([10, 10, 50, 260])
            request = self.request(f"c{number}", call, end, rng.choice(self.nodes))
            if rng.random() < 0.4:
                self.reads.append(replace(request, output=self.read()))
            else:
                self.writes.append(self.write(request, number))

        for number, node in enumerate(self.nodes):
            call = FINAL_NS + 10 * number
            output = rng.choice(self.states[-2:]) if self.bug == "diverged" else self.states[-1]
            self.reads.append(replace(self.request(f"final{number}", call, call + 5, node), output=output))
        self.final = self.reads[-3:] if self.nodes[0] else self.reads[-1:]

    def request(self, client, call, end, node):
        return Operation(client=client, id=1, op="get", key="x", call=call, return_=end, result="ok", node=node)

    def read(self):
        if self.bug == "stale":
            return self.rng.choice(self.states)
        if self.bug != "wrong" or self.rng.random() < 0.4:
            return self.states[-1]

        text = self.states[-1] or ""
        reordered = "".join(re.findall(r"v\d_", text)[::-1])
        sent = [str(write.value) for write in self.writes]
        return self.rng.choice([None, "77", "q", text[1:], text + text, reordered, *sent])

    def value(self, op, number):
        if op == "delete":
            return None
        if op == "incr":
            return 1 if self.has_unique_values else self.rng.choice([1, 2, 5, 0, -1])
        if "incr" in self.mix:
            return str(10 * number + 10) if self.has_unique_values else self.rng.choice(["1", "2", "-1", "a", ""])
        return f"v{number}_" if self.has_unique_values else self.rng.choice(["a", "é", "aé", "aa", ""])

    def write(self, request, number):
        rng = self.rng
        op = rng.choice(self.mix)
        result = rng.choice(["ok"] * 5 + ["fail", "unknown"])
        expected = rng.choice(self.states[-2:]) if op == "cas" else UNSET
        write = replace(request, op=op, value=self.value(op, number), expected=expected, result=result)

        after, output = apply(self.states[-1], write)
        if self.bug == "twice" and rng.random() < 0.5:
            after, _ = apply(after, write)
        is_applied = {
            "ok": self.bug != "lost" or rng.random() < 0.6,
            "fail": self.bug == "aborted",
            "unknown": rng.random() < 0.5,
        }
        if is_applied[result]:
            self.states.append(after)

        if result == "unknown":
            return replace(write, return_=None)
        has_output = self.has_outputs or op in ("cas", "delete") or output is None
        return replace(write, output=output) if result == "ok" and has_output else write


def is_true(finding, made, has_kept_writes):
    if finding.id == "lost-write":
        return not has_kept_writes
    if finding.id == "diverged-replicas":
        return not has_order(made.initial, [*made.writes, *made.final])
    return finding.id not in WRONG_VALUES or not has_order(made.initial, made.writes, [finding.read])


def compare(seed, counts):
    """Yield the disagreements at both consistency levels, and count the verdicts and findings."""
    made = Recording(seed)
    operations = sorted([*made.writes, *made.reads], key=lambda operation: operation.call)
    histories = Histories(operations, initial_value=made.initial)

    is_linearizable = has_order(made.initial, operations)
    endings = [[*made.writes, read] for read in made.final]
    kept = [ending for ending in endings if is_linearizable or has_order(made.initial, ending)]
    is_only_stale = is_linearizable or any(has_order(made.initial, ending, made.reads) for ending in kept)

    for allows_stale_reads, is_legal in ((False, is_linearizable), (True, is_only_stale)):
        level = "stale reads" if allows_stale_reads else "linearizable"
        run = Run(histories=histories, allows_stale_reads=allows_stale_reads)
        consistency = clients.linearizability(run)
        durability = clients.acknowledged_writes(run)
        found = [violation.finding for violation in (*consistency.violations, *durability.violations)]
        counts.update([f"{level}: legal={is_legal}", *(finding.id for finding in found)])

        if bool(found) == is_legal or consistency.missing:
            yield f"seed {seed}, {level}: legal={is_legal}, but found {[finding.id for finding in found]}"
        if is_legal and durability.checked and durability.missing and made.bug != "diverged":
            yield f"seed {seed}, {level}: {durability.missing}"
        for finding in found:
            if not is_true(finding, made, bool(kept)):
                yield f"seed {seed}, {level}: {finding.id} is not true"


def main(count, first_seed=0):
    counts = Counter()
    for seed in range(first_seed, first_seed + count):
        for disagreement in compare(seed, counts):
            print(disagreement, flush=True)
            counts["disagreements"] += 1

    print(f"{counts['disagreements']} disagreements in {count:,} histories: {dict(counts)}")
    return counts["disagreements"] > 0


if __name__ == "__main__":
    sys.exit(main(*map(int, sys.argv[1:])))
