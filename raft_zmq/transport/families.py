"""Choose between the IPv6 and the IPv4 address of a host name.

libzmq resolves the name on every connection attempt, but prefers one address family and never tries the other. If no
connection opens, search() finds out which family the node accepts, and the next connection to this address uses it.
It also records why a name does not resolve, which libzmq does not report, and the IP address that it resolves to.
"""

import contextlib
import ipaddress
import socket
import threading

_CONNECT_TIMEOUT_S = 2.0  # per address

_ipv6_by_address: dict[str, bool] = {}  # results of the searches in this process
_lookup_errors: dict[str, str] = {}  # by address, if its latest lookup failed
_searches: dict[str, AddressSearch] = {}  # the latest one, by address


def is_name(address: str) -> bool:
    """Whether the host of "host:port" is a hostname, not an IP address."""
    try:
        ipaddress.ip_address(_host(address))
    except ValueError:
        return True
    return False


def prefers_ipv6(address: str) -> bool:
    """Whether a connection to "host:port" should use IPv6 if the host has such an address."""
    return _ipv6_by_address.get(address, _host(address) != "localhost")  # forwarded ports often listen on IPv4 only


class AddressSearch:
    """Tries all addresses of a host in a thread, because a DNS lookup can take seconds."""

    def __init__(self, address: str) -> None:
        self.ip_address = ""  # "IP:port", once the name has resolved to exactly one
        self.thread = threading.Thread(target=self._run, args=(address,), name="address", daemon=True)

    def _run(self, address: str) -> None:
        with contextlib.suppress(OSError, ValueError):  # the host accepts no connection
            port = int(address.rpartition(":")[2])
            found = _look_up(address)
            if len(found) == 1:
                self.ip_address = f"[{found[0]}]:{port}" if ":" in found[0] else f"{found[0]}:{port}"
            if any(":" in ip for ip in found):  # otherwise, libzmq uses IPv4 anyway
                with socket.create_connection((_host(address), port), _CONNECT_TIMEOUT_S) as connection:
                    _ipv6_by_address[address] = connection.family == socket.AF_INET6


def search(address: str) -> AddressSearch:
    """Start a search for "host:port", or return the running one, which all connections of this process share."""
    latest = _searches.get(address)
    if latest is None or not latest.thread.is_alive():
        latest = _searches[address] = AddressSearch(address)
        with contextlib.suppress(RuntimeError):  # no more threads, for example while the program exits
            latest.thread.start()
    return latest


def lookup_problem(address: str) -> str:
    """Describe why the latest search could not resolve the host of "host:port"; "" if it could. Never blocks."""
    error = _lookup_errors.get(address)
    return f"the name {_host(address)} does not resolve ({error})" if error else ""


def note_resolved(address: str) -> None:
    """Discard the error of an earlier search."""
    _lookup_errors.pop(address, None)


def _look_up(address: str) -> list[str]:
    """Return the host's IP addresses; none if its name does not resolve."""
    try:
        found = socket.getaddrinfo(_host(address), None)
    except socket.gaierror as error:
        _lookup_errors[address] = error.strerror or "unknown name"
        return []
    except UnicodeError:
        _lookup_errors[address] = "not a valid host name"
        return []

    note_resolved(address)
    return list({str(place[0]) for *_, place in found})


def _host(address: str) -> str:
    return address.rpartition(":")[0].strip("[]")
