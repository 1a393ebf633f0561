"""Lesson 8: the service on top of Raft, which executes each request exactly once (§8)."""

from raftlab.learning.lessons.lab import Lab

LATER_REQUESTS = 1100  # more than a usual limit on a cache, such as 1000 or 1024


def committed_commands(lab: Lab) -> None:
    """Every server executes the committed entries in order, and returns each result to the client (§5.3).

    Hint: A put replaces the value, and an append adds to the end of it.
    """
    cluster = lab.services()
    first = cluster.start("n1")
    second = cluster.start("n2")
    for op, value in (("put", "a"), ("append", "b"), ("put", "c"), ("append", "d")):
        cluster.commit(cluster.request("c1", op, "x", value))
    cluster.commit(cluster.request("c1", "append", "y", "e"))
    first.apply()
    second.apply()


def repeated_request(lab: Lab) -> None:
    """A request that appears in the log twice is executed once, and gets the same response both times (§8).

    Hint: Remember the number of each client's last request and the response to it. Every server applies every entry, so
    any server can respond after a failover.
    """
    cluster = lab.services()
    server = cluster.start("n1")
    request = cluster.request("c1", "append", "x", "a")
    cluster.commit(request, request)
    server.apply()


def response_of_the_first_time(lab: Lab) -> None:
    """A retried request gets its original response, even if other clients have changed the key since (§8).

    Hint: Store the response itself, because the key's value may have changed.
    """
    cluster = lab.services()
    server = cluster.start("n1")
    request = cluster.request("c1", "append", "x", "a")
    cluster.commit(request, cluster.request("c2", "append", "x", "b"), request)
    server.apply()


def late_copy(lab: Lab) -> None:
    """A duplicate of an earlier request can reach the log after the client's next request, and has no effect (§8).

    Hint: A client waits for each response before sending its next request, so only higher request numbers are new.
    Keep each client's number forever, because a copy can arrive after any number of other requests.
    """
    cluster = lab.services()
    server = cluster.start("n1")
    early = cluster.request("c1", "put", "x", "a")
    late = cluster.request("c1", "put", "x", "b")
    cluster.commit(early, late, early, cluster.request("c1", "append", "x", "c"))
    server.apply()

    idle = cluster.request("c2", "append", "x", "d")
    cluster.commit(idle)
    for number in range(LATER_REQUESTS):
        cluster.commit(*(cluster.request(client, "put", "y", "e") for client in ("c1", f"c{number + 3}")))
    cluster.commit(early, idle, cluster.request("c1", "append", "x", "f"))  # these copies arrive very late
    server.apply()


def clients_count_for_themselves(lab: Lab) -> None:
    """Two clients can use the same number for different requests (§8).

    Hint: Track the last request number separately for each client.
    """
    cluster = lab.services()
    server = cluster.start("n1")
    cluster.commit(*(cluster.request(client, "append", "x", client) for client in ("c1", "c2", "c1", "c3")))
    server.apply()


def after_a_snapshot(lab: Lab) -> None:
    """A server restored from a snapshot still knows which requests have been executed (§7, §8).

    Hint: The snapshot must include each client's last request number and response, not just the values.
    """
    cluster = lab.services()
    first = cluster.start("n1")
    request = cluster.request("c1", "append", "x", "a")
    cluster.commit(request)
    first.apply()

    second = cluster.start("n2", first.snapshot(), first.applied)
    cluster.commit(request, cluster.request("c2", "append", "x", "b"))
    second.apply()
    second.read("x")
    second.check_reads()


def read_waits(lab: Lab) -> None:
    """A read sees every write that was acknowledged before it began, so it waits until read_index is applied (§8).

    Hint: Queue reads whose read_index is not applied yet, and answer them in `apply`.
    """
    cluster = lab.services()
    server = cluster.start("n1")
    cluster.commit(cluster.request("c1", "put", "x", "old"))
    server.apply()
    cluster.commit(cluster.request("c1", "put", "x", "new"))
    server.read("x", 1)
    server.read("x", 2)
    server.read("y", 2)
    server.apply()
    server.check_reads()
