"""Many clients that connect at the same moment, each over connections of its own."""

import threading

import pytest

pytestmark = pytest.mark.processes


CLIENTS = 120


def test_many_clients_connect_at_once(start_cluster):
    cluster = start_cluster(1)
    written: list[int] = []

    def write(number: int) -> None:
        with cluster.client() as client:
            client.put(b"%d" % number, b"value")
            written.append(number)

    threads = [threading.Thread(target=write, args=(number,)) for number in range(CLIENTS)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert sorted(written) == list(range(CLIENTS))
