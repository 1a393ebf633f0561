"""The addresses behind a Service's name."""

import random
import socket


def pick_address(service: str, rng: random.Random) -> str:
    """The address for the next connection to HOST:PORT.

    A Service with a cluster IP picks a pod for each connection. A headless Service resolves to all of its pods, and
    most programs would always connect to the first one.
    """
    host, _, port = service.rpartition(":")
    try:
        found = socket.getaddrinfo(host, port, socket.AF_INET, socket.SOCK_STREAM)
    except OSError:
        return service  # the request then fails like that of any other client

    addresses = sorted({str(address[0]) for *_, address in found})
    return f"{rng.choice(addresses)}:{port}" if len(addresses) > 1 else service
