"""The format of server.yaml. The descriptions of the fields are also the texts of error messages."""

import re
from typing import Annotated, Literal

import msgspec
from msgspec import Meta

Code = Annotated[int, Meta(ge=100, le=599, description="an HTTP status code")]
Text = Annotated[str, Meta(min_length=1)]
Answers = Annotated[
    tuple[Code | Text, ...], Meta(description="a list of status codes and strings, such as [421, not leader]")
]
Done = Annotated[Code | Text, Meta(description="a status code, or a JSON path, such as ok or status=success")]
Url = Annotated[str, Meta(pattern="^https?://", description="a URL that starts with http:// or https://")]
Command = Annotated[str, Meta(min_length=1, description="a command with its arguments")]
Flag = Annotated[bool, Meta(description="true or false")]
Seconds = Annotated[float, Meta(gt=0, le=3000, description="a number of seconds, up to 3000")]
Headers = Annotated[dict[str, str], Meta(description="a mapping of HTTP header names to strings")]
MoreOperation = Literal["cas", "append", "incr"]

MORE_OPERATIONS: tuple[MoreOperation, ...] = ("cas", "append", "incr")  # besides put and get
DEFAULT_PEER = "{peer}"
PLACEHOLDER = re.compile(r"\{(\w+)\}")
NUMBERED = re.compile(
    r"(listen|port|advertise|advertise_port|peer|peer_port)([2-9])"
)  # of a further port for other nodes


class _Fields(msgspec.Struct, frozen=True, kw_only=True, forbid_unknown_fields=True, omit_defaults=True):
    """A mapping in the file."""


class Request(_Fields, frozen=True, kw_only=True):
    """A request over HTTP. `{node}`, `{key}` and `{value}` stand for the address and the texts of an operation.

    `done` is what only the answer to a request that was done has (default: a status code from 200 on, but not 202).
    """

    url: Url
    method: Annotated[str, Meta(pattern="^[A-Z]+$", description="a method such as PUT")] = ""
    body: str = ""
    done: Done | None = None


class Read(Request, frozen=True, kw_only=True):
    """`read` is the JSON path of the value (default: the whole response). It can contain `{key}`.

    `missing` are the answers for a key that does not exist.
    """

    read: Annotated[str, Meta(description="the JSON path of the value, such as kvs.0.value")] = ""
    missing: Answers = (404,)


class Write(Request, frozen=True, kw_only=True):
    """Version 0.2.0 accepted both fields also here, where they have no effect."""

    read: str = ""
    missing: Answers = ()


class Compare(Request, frozen=True, kw_only=True):
    """A compare-and-swap, which writes `{value}` if the key has the value `{expected}`.

    `mismatch` are the responses if it has another value. `swapped` is what only the response to a swap contains.
    """

    mismatch: Answers = (412,)
    swapped: Done | None = None


class Increment(Request, frozen=True, kw_only=True):
    """Adds 1 to a counter. `read` is the path of the new value in the response, as in `Read` (default: unchecked)."""

    read: str | None = None


class HttpClient(_Fields, frozen=True, kw_only=True):
    """How to write and read over HTTP. Answers in `not_done` mean: certainly not done, ask another node.

    With `delete`, the clients delete their keys at the end. Every request has the `headers`.
    """

    put: Write
    get: Read
    cas: Compare | None = None
    append: Request | None = None
    incr: Increment | None = None
    delete: Request | None = None
    not_done: Answers = ()
    headers: Headers = {}


Check = Annotated[str | Request | None, Meta(description="a command, or a mapping with url")]


class Behavior(_Fields, frozen=True, kw_only=True):
    """What a server can do, what it promises, and how long it may take. docs/test-your-server.md has each field."""

    client: str | HttpClient = ""
    operations: Annotated[tuple[MoreOperation, ...], Meta(description="a list of cas, append and incr")] = ()
    rate: Annotated[float, Meta(ge=1, le=2000, description="operations per second, from 1 to 2000")] = 200.0
    ready: Check = None
    leader: Check = None
    start_timeout_s: Seconds = 60.0
    failover_timeout_s: Seconds = 45.0  # a paused primary of MongoDB is replaced after more than 20 s
    stale_reads: Flag = False
    asynchronous: Flag = False
    lacks: Annotated[
        tuple[Literal["failover", "snapshots"], ...], Meta(description="a list of failover and snapshots")
    ] = ()
    snapshot_writes: Annotated[int, Meta(ge=1, le=200_000, description="a number from 1 to 200000")] = 3000
    snapshot_message: Annotated[str, Meta(description="a string that a node prints")] = ""

    @property
    def more_operations(self) -> tuple[MoreOperation, ...]:
        """Those that the clients use besides put and get."""
        if isinstance(self.client, str):
            return self.operations
        return tuple(op for op in MORE_OPERATIONS if getattr(self.client, op))

    @property
    def checks(self) -> dict[str, str | Request]:
        """The commands or requests that tell whether a node is ready, and whether it leads."""
        return {name: check for name, check in (("ready", self.ready), ("leader", self.leader)) if check is not None}


class Server(Behavior, frozen=True, kw_only=True):
    """The file. `peer` is the form of one entry in a list of nodes, and `between` separates the entries.

    `in_memory` is whether the nodes keep nothing on disk, so that an ended node has forgotten everything.
    A placeholder for an address can end with a number, if nodes talk to each other over several ports: `{listen2}`.
    `mit` is a solution of the MIT lab, from which the node's program is built.
    Only Kubernetes uses the last two: the image (default: built from the folder), and a manifest with settings of pods.
    """

    node: Command
    client: Annotated[str | HttpClient, Meta(description="a command, or a mapping with put and get")]
    peer: Annotated[str, Meta(pattern=r"\{peer(_port)?\}", description="a string that contains {peer}")] = DEFAULT_PEER
    between: Annotated[str, Meta(min_length=1, description="the separator between entries")] = " "
    in_memory: Annotated[bool, Meta(description="true or false")] = False
    nodes: Annotated[int, Meta(ge=1, le=9, description="a number from 1 to 9")] | None = None
    mit: Annotated[str, Meta(description="the directory that contains raft.go")] = ""
    image: str = ""
    manifest: str = ""

    @property
    def placeholders(self) -> set[str]:
        """The placeholders in the command of a node, without numbers."""
        return {NUMBERED.sub(r"\1", name) for name in PLACEHOLDER.findall(self.node)}

    @property
    def peer_ports(self) -> int:
        """The number of ports of a node for other nodes."""
        names = PLACEHOLDER.findall(self.node + self.peer)
        return max((int(found[2]) for found in map(NUMBERED.fullmatch, names) if found), default=1)

    @property
    def has_client_address(self) -> bool:
        """Whether a node accepts clients at a second address."""
        return bool(self.placeholders & {"client", "client_port"})


Selector = Annotated[str, Meta(pattern="=| in ", description="a pod label selector, such as app=postgres")]


class RunningServer(Behavior, frozen=True, kw_only=True):
    """A server that already runs on Kubernetes, in the pods with these labels.

    `client` can also be the name of a database (databases/). Its user and password come from a Secret: the keys
    `username`, if there is one, and `password`, or another one after a slash: NAME/KEY. The clients run in `image`
    (default: that of the pods), and some of them connect to `service`, as applications do. `tls` is a Secret with their
    certificate.
    """

    pods: Selector
    client: Annotated[str | HttpClient, Meta(description="postgres, redis, a command, or a mapping with put and get")]
    port: Annotated[int, Meta(ge=1, le=65535, description="a port from 1 to 65535")] | None = None
    secret: str = ""
    tls: str = ""
    service: Annotated[str, Meta(description="a Service name with an optional port, such as postgres:5432")] = ""
    image: str = ""
    failover_timeout_s: Seconds = 60.0  # some operators replace a primary only after half a minute
