"""Read server.yaml. Errors are single lines with the file name, the line number and what was expected."""

import re
import shlex
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path

from raft_zmq.errors import SettingsError
from raft_zmq.old_files import warn
from raft_zmq.text_file import read_text
from raftlab.base.described_file import read_file, value_line
from raftlab.servers.server_yaml.command_files import fill_folder, program, split_variables
from raftlab.servers.server_yaml.server_format import (
    DEFAULT_PEER,
    NUMBERED,
    PLACEHOLDER,
    Behavior,
    Chart,
    Compare,
    HttpClient,
    HttpRequest,
    Image,
    IncrementRequest,
    ReadRequest,
    RunningServer,
    ServerDescription,
    WriteRequest,
)
from raftlab.servers.server_yaml.wrapped_code import build_mit_node

SHELL = re.compile(r"^(?:\||\|\||&|&&|;|<|>|>>|2>|2>&1)$")  # words that only a shell understands
SCRIPT = re.compile(r"(?![-/])[\w./-]+\.(?:py|m?js|ts|rb|jar)")  # a script that an interpreter runs
HEADER = re.compile(r"[\w!#$%&'*+.^`|~-]+: [\t -~]*", re.ASCII)  # RFC 9110, sections 5.1 and 5.5
STRUCTS: dict[str, type] = {  # by field
    **{
        "": ServerDescription,
        "client": HttpClient,
        "put": WriteRequest,
        "get": ReadRequest,
        "cas": Compare,
        "incr": IncrementRequest,
    },
    **dict.fromkeys(("append", "delete", "ready", "leader"), HttpRequest),
}
BUILT_IN_CLIENTS = ("postgres", "redis", "valkey")  # they only put and get
KNOWN = (
    *("i", "number", "name", "host", "data", "folder"),
    *("peers", "others", "listen", "port", "client", "client_port", "clients"),
    *("cluster", "advertise", "advertise_port"),
)
IN_GET = ("node", "key")
IN_PUT = (*IN_GET, "value")
IN_REQUEST = {  # the placeholders that each request needs
    **{"put": IN_PUT, "get": IN_GET, "cas": (*IN_PUT, "expected")},
    **{"append": IN_PUT, "incr": IN_GET, "delete": IN_GET},
}
IN_URL = re.compile(r"\{(.*?)\}")
KNOWN_IN_PEER = ("i", "number", "name", "host", "peer", "peer_port", "client", "client_port")


def read_server(path: Path, runs_here: bool = True) -> ServerDescription:
    """Read and validate the file. If its programs run locally, also build and check them. Raises SettingsError."""
    server: ServerDescription = read_file(path, ServerDescription, STRUCTS, "raftlab server new FILE")
    if server.mit and runs_here:
        build_mit_node(path.parent / server.mit, path.parent)
    _check(path, _mistakes(server, path.parent if runs_here else None))
    if isinstance(server.client, HttpClient) and (server.client.put.read or server.client.put.missing):
        warn(f"{path}:{value_line(path, 'client')}: `read` and `missing` have an effect only in `get`. Remove them.")
    return server


def describes_pods(path: Path) -> bool:
    """Whether the file describes a server that is already running on Kubernetes. Errors are reported later."""
    try:
        return re.search(r"^pods\s*:", read_text(path), re.MULTILINE) is not None
    except OSError, SettingsError:
        return False


def read_running(path: Path) -> RunningServer:
    """Read and validate the description of an already running server. Raises SettingsError."""
    structs = {**STRUCTS, "": RunningServer, "images": Image, "manifests": Chart}
    server: RunningServer = read_file(path, RunningServer, structs, "raftlab server new")
    if isinstance(server.client, HttpClient):
        no_port = "" if server.port else "no port. Add the port that the pods listen on, such as port: 2379"
        secret = (
            "HTTP requests do not send a password. Remove this setting, or write a client program."
            if server.secret
            else ""
        )
        _check(path, [("client", _request_problem(server.client)), ("client", no_port), ("secret", secret)])
    _check(path, _behavior_mistakes(server, None))
    _check(path, _deployment_mistakes(server, path.parent))
    return server


def _deployment_mistakes(server: RunningServer, folder: Path) -> Iterator[tuple[str, str]]:
    if server.images and not server.manifests:
        yield "images", "has no effect without `manifests`. List the files that use these images."
    if server.namespace and not server.manifests:
        yield "namespace", "has no effect without `manifests`. For pods that are already running, use --namespace."
    for entry in server.manifests:
        for name in (entry.chart, *entry.values) if isinstance(entry, Chart) else (entry,):
            if not (folder / name).exists():
                yield "manifests", f"{folder / name} does not exist. Correct the path."
    for name, image in server.images.items():
        if problem := _image_problem(image, folder):
            yield "images", f"{name}: {problem}"
    if isinstance(server.port, dict) and server.service and ":" not in server.service:
        yield "service", f"each node has its own port, so add the Service's port, as in {server.service}:8000"
    if server.manifests and not server.port:
        yield "manifests", "no port. Add the port that the pods listen on, such as port: 6000"


def _image_problem(image: Image, folder: Path) -> str:
    if not image.directory:
        is_built = image.dockerfile or image.target or image.args
        return "no `directory`. Add the build context, such as directory: ." if is_built else ""
    if not (folder / image.directory).is_dir():
        return f"{folder / image.directory} is not a directory. Correct `directory`."
    if image.dockerfile and not (folder / image.dockerfile).is_file():
        return f"{folder / image.dockerfile} is not a file. Correct `dockerfile`, which is relative to this file."
    if not image.dockerfile and not (folder / image.directory / "Dockerfile").is_file():
        return f"there is no Dockerfile in {folder / image.directory}. Correct `directory`, or add `dockerfile`."
    return ""


def _check(path: Path, mistakes: Iterable[tuple[str, str]]) -> None:
    """Raise SettingsError for the first field whose problem is not ""."""
    for field, problem in mistakes:
        if problem:
            raise SettingsError(f"{path}:{value_line(path, field)}: {field}: {problem}")


def _mistakes(server: ServerDescription, folder: Path | None) -> Iterator[tuple[str, str]]:
    """Check each field, and the programs in this folder."""
    yield "node", _problem(server)
    yield "peer", _unknown(server.peer, KNOWN_IN_PEER)
    if server.peer != DEFAULT_PEER and not server.placeholders & {"peers", "others", "cluster"}:
        yield "peer", "has no effect without {peers}, {others} or {cluster} in `node`. Remove it."
    if server.has_fixed_ports and not (server.port or server.has_client_address):
        yield "peer", "has a fixed port, so the lab needs the port for clients too. Add it, such as port: 2379"
    if server.has_fixed_ports and (server.network == "proxy" or folder is None):
        fix = "With the proxy or on Kubernetes, use {listen}, {client} and {peer} instead."
        yield "port" if server.port else "peer", f"fixed ports need local network namespaces. {fix}"
    yield from _behavior_mistakes(server, folder)
    yield "node", _command_problem(server.node, folder)
    if isinstance(server.client, str):
        yield "client", _command_problem(server.client, folder)


def _behavior_mistakes(server: Behavior, folder: Path | None) -> Iterator[tuple[str, str]]:
    if isinstance(server.client, HttpClient):
        yield "client", _request_problem(server.client)
    if server.operations and (isinstance(server.client, HttpClient) or server.client in BUILT_IN_CLIENTS):
        yield "operations", "applies only to client programs. For HTTP, describe each request in `client`."
    if server.leader and "leader" in server.lacks:
        yield "leader", "contradicts `lacks: [leader]`. Remove one of them."
    for name, check in server.checks.items():
        yield (
            name,
            _placeholder_problem(check, ("node",))
            if isinstance(check, HttpRequest)
            else _command_problem(check, folder),
        )


def _problem(server: ServerDescription) -> str:
    """Describe what is wrong with the placeholders in the node command; "" if they are valid."""
    used = server.placeholders
    if unknown := _unknown(server.node, KNOWN):
        return unknown
    if server.port:  # the addresses are predictable, so they can be in the server's own configuration files
        return ""
    if not (server.has_pair_addresses or server.shares_addresses or "clients" in used):
        return "no list of nodes. Add {peers} where the server expects the addresses of all nodes."
    if not used & {"peers", "listen", "port"}:
        return "no address to listen on. Add {listen} where the server expects its own address."
    return ""


def _unknown(text: str, known: Sequence[str]) -> str:
    """Describe the first unknown placeholder in the string; "" if there is none."""
    unknown = [name for name in PLACEHOLDER.findall(text) if NUMBERED.sub(r"\1", name) not in known]
    return (
        f"unknown placeholder {{{unknown[0]}}}. Known: {', '.join(f'{{{name}}}' for name in known)}." if unknown else ""
    )


def _request_problem(client: HttpClient) -> str:
    """Describe the first invalid request or header; "" if all are valid."""
    for name, known in IN_REQUEST.items():
        if (request := getattr(client, name)) and (problem := _placeholder_problem(request, known)):
            return f"{name}: {problem}"
    for name, value in client.headers.items():
        if not HEADER.fullmatch(f"{name}: {value}") or ":" in name:
            return f"headers: {name!r} is not a valid HTTP header. Use printable ASCII, and no spaces in its name."
    return ""


def _placeholder_problem(request: HttpRequest, known: Sequence[str]) -> str:
    """Describe a missing or unknown placeholder in the request; "" if there is none."""
    if "{node}" not in request.url:
        return "no {node} in url. Use it in place of the address, as in http://{node}/kv/{key}."
    for text in known[1:]:
        if f"{{{text}" not in request.url + request.body:
            return f"no {{{text}}}. Add it to url or body."
    if unknown := [name for name in IN_URL.findall(request.url) if name.removesuffix("|base64") not in known]:
        return f"unknown placeholder {{{unknown[0]}}} in url. Known: {', '.join(f'{{{name}}}' for name in known)}."
    return ""


def _command_problem(command: str, folder: Path | None) -> str:
    """Describe why the command cannot start with the programs in this directory; "" if it can."""
    try:
        _, words = split_variables(shlex.split(command))
    except ValueError as error:
        return f"{error}. Close the quotes."
    if not words:
        return "no program. Specify the command to run."
    if copied := next((word for word in words if "\xa0" in word), ""):  # pasted from a web page
        return f"a no-break space (U+00A0) after {copied.partition(chr(0xA0))[0]}. Replace it with a space."
    if shell := next((word for word in words if SHELL.match(word)), ""):
        return f"{shell} needs a shell. Write: sh -c '…', with exec before the last command."
    try:
        if folder is not None:
            first, *rest = (fill_folder(word, folder) for word in words)
            program(first, folder)
            for word in filter(SCRIPT.fullmatch, rest):
                if not (folder / word).exists():
                    return f"{folder.resolve() / word} does not exist. Correct the path."
    except SettingsError as error:
        return str(error)
    return ""
