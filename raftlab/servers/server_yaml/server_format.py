"""The server.yaml format. The field descriptions also appear in error messages."""

import re
from typing import Annotated, Any, Literal

import msgspec
from msgspec import Meta

from raft_zmq.errors import SettingsError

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
Port = Annotated[int, Meta(ge=1, le=65535, description="a port from 1 to 65535")]
Headers = Annotated[dict[str, str], Meta(description="a mapping of HTTP header names to strings")]
MoreOperation = Literal["cas", "append", "incr"]

MORE_OPERATIONS: tuple[MoreOperation, ...] = ("cas", "append", "incr")  # besides put and get
DEFAULT_PEER = "{peer}"
PLACEHOLDER = re.compile(r"\{(\w+)\}")
NUMBERED = re.compile(
    r"(listen|port|advertise|advertise_port|peer|peer_port)([2-9])"
)  # placeholders for additional peer ports


class _Fields(msgspec.Struct, frozen=True, kw_only=True, forbid_unknown_fields=True, omit_defaults=True):
    """Base class for the mappings in server.yaml."""


class HttpRequest(_Fields, frozen=True, kw_only=True):
    """An HTTP request. `{node}`, `{key}` and `{value}` expand to the node's address and the operation's arguments.

    `done` identifies a successful response (default: any 2xx status except 202).
    """

    url: Url
    method: Annotated[str, Meta(pattern="^[A-Z]+$", description="a method such as PUT")] = ""
    body: str = ""
    done: Done | None = None


class ReadRequest(HttpRequest, frozen=True, kw_only=True):
    """The HTTP request that reads a key.

    `read` is the JSON path of the value (default: the whole response). It can contain `{key}`.

    `missing` lists the responses for a key that does not exist.
    """

    read: Annotated[str, Meta(description="the JSON path of the value, such as kvs.0.value")] = ""
    missing: Answers = (404,)


class WriteRequest(HttpRequest, frozen=True, kw_only=True):
    """The HTTP request that writes a key. `read` and `missing` have no effect, but version 0.2.0 accepted them."""

    read: str = ""
    missing: Answers = ()


class Compare(HttpRequest, frozen=True, kw_only=True):
    """A compare-and-swap, which writes `{value}` if the key has the value `{expected}`.

    `mismatch` lists the responses to a failed comparison. `swapped` identifies a successful swap.
    """

    mismatch: Answers = (412,)
    swapped: Done | None = None


class IncrementRequest(HttpRequest, frozen=True, kw_only=True):
    """Adds 1 to a counter. `read` is the new value's path in the response, as in `ReadRequest` (default: none)."""

    read: str | None = None


class HttpClient(_Fields, frozen=True, kw_only=True):
    """How to write and read over HTTP. Responses in `not_done` mean: definitely not executed, try another node.

    With `delete`, the clients delete their keys at the end. `headers` are sent with every request.
    """

    put: WriteRequest
    get: ReadRequest
    cas: Compare | None = None
    append: HttpRequest | None = None
    incr: IncrementRequest | None = None
    delete: HttpRequest | None = None
    not_done: Answers = ()
    headers: Headers = {}


Check = Annotated[str | HttpRequest | None, Meta(description="a command, or a mapping with url")]


class Behavior(_Fields, frozen=True, kw_only=True):
    """A server's capabilities, guarantees and timeouts. docs/reference/server-file.md describes each field."""

    client: str | HttpClient = ""
    operations: Annotated[tuple[MoreOperation, ...], Meta(description="a list of cas, append and incr")] = ()
    rate: Annotated[float, Meta(ge=1, le=2000, description="operations per second, from 1 to 2000")] = 200.0
    ready: Check = None
    leader: Check = None
    start_timeout_s: Seconds = 60.0
    failover_timeout_s: Seconds = 45.0  # MongoDB takes more than 20 s to replace a paused primary
    recovery_timeout_s: Seconds = 10.0  # for each node to respond after the last fault
    in_memory: Flag = False
    stale_reads: Flag = False
    asynchronous: Flag = False
    lacks: Annotated[
        tuple[Literal["failover", "leader", "snapshots"], ...],
        Meta(description="a list of failover, leader and snapshots"),
    ] = ()
    snapshot_writes: Annotated[int, Meta(ge=1, le=200_000, description="a number from 1 to 200000")] = 3000
    snapshot_message: Annotated[str, Meta(description="a string that a node prints")] = ""

    @property
    def more_operations(self) -> tuple[MoreOperation, ...]:
        """The operations that the clients use in addition to put and get."""
        if isinstance(self.client, str):
            return self.operations
        return tuple(op for op in MORE_OPERATIONS if getattr(self.client, op))

    @property
    def checks(self) -> dict[str, str | HttpRequest]:
        """The commands or requests that check whether a node is ready, and whether it is the leader."""
        return {name: check for name, check in (("ready", self.ready), ("leader", self.leader)) if check is not None}


class ServerDescription(Behavior, frozen=True, kw_only=True):
    """The contents of server.yaml. `peer` is the format of each entry in a node list, and `between` the separator.

    `in_memory` means that the nodes keep nothing on disk, so a node that exits loses all its state. Address
    placeholders can end with a number if the nodes use several peer ports: `{listen2}`. `mit` is an MIT lab solution
    from which the node's program is built. The last two fields apply only to Kubernetes: the image (default: built from
    the directory), and a manifest with pod settings.
    """

    node: Command
    client: Annotated[str | HttpClient, Meta(description="a command, or a mapping with put and get")]
    peer: Annotated[
        str, Meta(pattern=r"\{(peer|peer_port|host)\}", description="a string that contains {peer} or {host}")
    ] = DEFAULT_PEER
    between: Annotated[str, Meta(min_length=1, description="the separator between entries")] = " "
    nodes: Annotated[int, Meta(ge=1, le=9, description="a number from 1 to 9")] | None = None
    port: Port | None = None  # for clients, the same on every node
    network: Annotated[Literal["namespaces", "proxy"], Meta(description="namespaces or proxy")] | None = None
    mit: Annotated[str, Meta(description="the directory that contains raft.go")] = ""
    image: str = ""
    manifest: str = ""

    @property
    def placeholders(self) -> set[str]:
        """The placeholders in the node command, without their numeric suffixes."""
        return {NUMBERED.sub(r"\1", name) for name in PLACEHOLDER.findall(self.node)}

    @property
    def peer_ports(self) -> int:
        """The number of peer ports per node."""
        names = PLACEHOLDER.findall(self.node + self.peer)
        return max((int(found[2]) for found in map(NUMBERED.fullmatch, names) if found), default=1)

    @property
    def has_fixed_ports(self) -> bool:
        """Whether all nodes use the same ports, so that each needs its own IP address."""
        return self.port is not None or "{peer" not in self.peer

    @property
    def needs_namespaces(self) -> bool:
        """Whether the proxy is ruled out for local nodes."""
        return self.has_fixed_ports or self.network == "namespaces"

    @property
    def shares_addresses(self) -> bool:
        """Whether all nodes reach a peer at the same proxy address."""
        return bool(self.placeholders & {"advertise", "advertise_port", "cluster"})

    @property
    def has_pair_addresses(self) -> bool:
        """Whether each node has its own proxy address for each peer."""
        return bool(self.placeholders & {"peers", "others"})

    @property
    def has_client_address(self) -> bool:
        """Whether a node accepts clients at a second address."""
        return bool(self.placeholders & {"client", "client_port"})


Selector = Annotated[str, Meta(pattern="=| in ", description="a pod label selector, such as app=postgres")]


class Image(_Fields, frozen=True, kw_only=True):
    """How to get an image. `build` runs first, in the directory of server.yaml, which all paths are relative to.

    Docker then builds `directory`. Without it, the local Docker must already have the image, or get it from `build`.
    """

    directory: Annotated[str, Meta(description="the build context")] = ""
    dockerfile: Annotated[str, Meta(description="the path of a Dockerfile")] = ""
    target: Annotated[str, Meta(description="the name of a build stage")] = ""
    args: Annotated[dict[Text, str | int], Meta(description="a mapping of build arguments to their values")] = {}
    build: Annotated[str, Meta(description="a shell command")] = ""


class Chart(_Fields, frozen=True, kw_only=True):
    """A Helm chart in a directory or archive. `values` and `set` are Helm's --values and --set."""

    chart: Annotated[str, Meta(min_length=1, description="the path of a Helm chart")]
    release: Annotated[str, Meta(min_length=1, description="the name of a Helm release")] = "raft"
    values: Annotated[tuple[Text, ...], Meta(description="a list of files, such as [values-kind.yaml]")] = ()
    set: Annotated[dict[Text, Any], Meta(description="a mapping such as {tls.enabled: false}")] = {}


class RunningServer(Behavior, frozen=True, kw_only=True):
    """A server that is already running on Kubernetes, in the pods that match `pods`.

    `client` can also be the name of a database (databases/). The credentials come from a Secret, under the keys
    `username` (optional) and `password`; NAME/KEY selects another password key. The clients run in `image` (default:
    the pods' image), and some of them connect through `service`, as applications do. `tls` is a Secret with the client
    certificate.

    With `manifests`, the lab first builds the `images` and deploys the server in its own kind cluster. `namespace`
    is for the objects that name none.
    """

    pods: Selector
    client: Annotated[str | HttpClient, Meta(description="postgres, redis, a command, or a mapping with put and get")]
    port: Annotated[
        Port | dict[Text, Port] | None, Meta(description="a port from 1 to 65535, or a mapping of node names to ports")
    ] = None
    secret: str = ""
    tls: str = ""
    service: Annotated[str, Meta(description="a Service name with an optional port, such as postgres:5432")] = ""
    image: str = ""
    manifests: Annotated[
        tuple[Text | Chart, ...], Meta(description="a list of files, directories and mappings with chart")
    ] = ()
    namespace: Annotated[str, Meta(description="the name of a namespace")] = ""
    images: Annotated[
        dict[Text, Image], Meta(description="a mapping of image names to their settings, with quoted strings in args")
    ] = {}
    failover_timeout_s: Seconds = 60.0  # some operators take half a minute to replace a primary

    def port_of(self, node: str) -> int | None:
        """The port on which a node accepts clients, if the file has `port`. Raises SettingsError."""
        if not isinstance(self.port, dict):
            return self.port
        if node not in self.port:
            raise SettingsError(
                f"port: the node {node} is not among {', '.join(self.port) or 'the names'}. Add its port to the server "
                "file. A node has the name of its Deployment, or otherwise of its pod."
            )
        return self.port[node]
