"""The stand-in for kubectl: a cluster in memory that answers kubectl's command line. Tests use the fixture `kubectl`.

It stores objects and runs no controllers, so a StatefulSet gets no pods unless the test adds them.
"""

import json
import re
import socketserver
import sys
import threading
from contextlib import contextmanager
from pathlib import Path
from subprocess import CompletedProcess
from tempfile import TemporaryDirectory
from typing import NamedTuple

import yaml

from raftlab.clusters.kubernetes.objects import field_of, labels_of, name_of
from raftlab.clusters.programs import run as run_program
from raftlab.servers.manifests.inspection import matches

# The kubectl on PATH, for Ansible and for commands in the background. It asks the test's process.
CLIENT = """
import json, os, socket, sys

with socket.socket(socket.AF_UNIX) as server:
    server.connect(os.path.realpath(sys.argv[0]) + ".socket")
    text = sys.stdin.read() if "--filename=-" in sys.argv else None
    server.sendall(json.dumps([["kubectl", *sys.argv[1:]], text]).encode() + b"\\n")
    reply = json.load(server.makefile())
if "command" in reply:
    os.execvp(reply["command"][0], reply["command"])
sys.stdout.write(reply["stdout"])
sys.stderr.write(reply["stderr"])
sys.exit(reply["code"])
"""


class Exit(NamedTuple):
    """A reply with an error message and an exit code."""

    stderr: str
    code: int = 1
    stdout: str = ""


class Program(NamedTuple):
    """A reply that runs a real program in place of kubectl."""

    command: list[str]


FORBIDDEN = Exit("Error from server (Forbidden): the request is forbidden")


class Call:
    """One command. `words` are its arguments without the options, and `program` is what follows `--`."""

    def __init__(self, command, text):
        self.line = " ".join(command)
        self.text = text
        end = command.index("--") if "--" in command else len(command)
        arguments = [re.sub(r"^-o", "--output=", word) for word in command[1:end] if word]
        self.words = [word for word in arguments if not word.startswith("-")]
        self.options = dict(word[2:].partition("=")[::2] for word in arguments if word.startswith("--"))
        self.program = command[end + 1 :]
        self.namespace = self.options.get("namespace", "default")


class Kubectl:
    """A test sets the objects, the logs and any special replies, and reads the calls and the changes.

    A key of `replies` is a regular expression for the command line, and the last one that is found counts. Its value
    is the output, an Exit or a Program, or a function of the Call that returns one of these, or None to pass.
    """

    def __init__(self, folder):
        self.path = folder / "kubectl"
        self.objects = []  # one without a namespace is in every namespace
        self.live_objects = list  # a function that returns more of them, for a cluster that changes by itself
        self.logs = {}  # by pod and container, with "--previous" as a third part for the run before
        self.replies = {}
        self.calls = []
        self.changes = []  # such as "apply Service/raft"

    def run(self, command, **options):
        """Replace `programs.run`. Another program, such as Helm, really runs unless it has a reply."""
        match self.answer(command, options.get("input")):
            case Program(program):
                return run_program(program, **options)
            case Exit(stderr, code, stdout):
                return CompletedProcess(command, code, stdout, stderr)

    def answer(self, command, text):
        call = Call([*map(str, command)], text)
        self.calls.append(call)
        reply = self._special_reply(call)
        if reply is None:
            reply = self._usual_reply(call) if command[0] == "kubectl" else Program(command)
        return Exit("", 0, reply) if isinstance(reply, str) else reply

    def _special_reply(self, call):
        replies = (self.replies[pattern] for pattern in reversed(self.replies) if re.search(pattern, call.line, re.S))
        results = (reply(call) if callable(reply) else reply for reply in replies)
        return next((result for result in results if result is not None), None)

    def _usual_reply(self, call):
        match call.words:
            case ["get" | "delete" | "patch", _, *_]:
                return self._act_on_objects(call)
            case ["create" | "apply"]:
                return self._store(call)
            case ["logs", pod]:
                return self._log(call, pod)
            case ["auth", "can-i", *_]:
                return "yes\n"
            case ["config", "current-context"]:
                return "current\n"
            case ["get"] if call.options["raw"] == "/readyz":
                return "ok"
            case ["create", "namespace", _] | ["rollout", "status", _] | ["proxy" | "version" | "diff"]:
                return ""
        raise AssertionError(f"No reply for: {call.line}")

    def _act_on_objects(self, call):
        verb, *words = call.words
        targets = _targets(words)
        found = [each for kind, name in targets for each in self._select(call, kind, name)]
        names = [name for _, name in targets if name]
        if len(found) < len(names) and "ignore-not-found" not in call.options:
            return Exit(f'Error from server (NotFound): {targets[0][0]} "{" ".join(names)}" not found')
        if verb == "get":
            return _format(call.options.get("output", "name"), found, is_list=len(names) != 1)

        for each in found:
            if verb == "patch":
                each["metadata"] |= json.loads(call.options["patch"])["metadata"]
            else:
                self.objects[:] = [other for other in self.objects if other is not each]
            self.changes.append(f"{verb} {each['kind']}/{name_of(each)}")
        return ""

    def _select(self, call, kind, name):
        field, _, value = call.options.get("field-selector", "").partition("=")
        return [
            each
            for each in [*self.objects, *self.live_objects()]
            if _singular(each["kind"]) == _singular(kind)
            and name in ("", name_of(each))
            and ("all-namespaces" in call.options or each["metadata"].get("namespace") in (None, call.namespace))
            and matches(call.options.get("selector", ""), labels_of(each))
            and (not field or field_of(each, *field.split(".")) == value)
        ]

    def _store(self, call):
        documents = re.sub(r"(?m)^\{", "--- {", call.text)  # kubectl also reads JSON objects in a row
        objects = list(yaml.safe_load_all(documents))
        for each in objects if "dry-run" not in call.options else ():
            earlier = self._select(call, each["kind"], name_of(each))
            if earlier and call.words == ["create"]:
                return Exit(f'Error from server (AlreadyExists): "{name_of(each)}" already exists')

            each["metadata"] = {"namespace": call.namespace, "uid": name_of(each)} | each["metadata"]
            self.objects[:] = [*(other for other in self.objects if other not in earlier), each]
            self.changes.append(f"{call.words[0]} {each['kind']}/{name_of(each)}")
        return "\n".join(map(json.dumps, objects))

    def _log(self, call, pod):
        run = ["--previous"] if "previous" in call.options else []
        text = self.logs.get((pod, call.options.get("container", ""), *run))
        if text is None:
            return Exit("Error from server: no route to host")
        return text if "timestamps" in call.options else re.sub(r"(?m)^2\S+Z ", "", text)


def _targets(words):
    """The kind and the name of each object that a command asks for. An empty name means all."""
    if "/" in words[0]:
        return [word.split("/") for word in words]
    return [(kind, name) for kind in words[0].split(",") for name in words[1:] or [""]]


def _singular(kind):
    kind = "persistentvolumeclaim" if kind == "pvc" else kind.lower()
    return re.sub(r"ies$", "y", kind).removesuffix("s")


def _format(output, found, is_list):
    if output == "json":
        return json.dumps({"items": found}) if is_list else "".join(map(json.dumps, found))
    if path := re.fullmatch(r"jsonpath=\{\.(.*)\}", output):
        fields = [field.replace("\\", "") for field in re.split(r"(?<!\\)\.", path[1])]
        values = [field_of(each, *fields) or "" for each in found]
        return "".join(value if isinstance(value, str) else json.dumps(value) for value in values)
    return "".join(f"{each['kind'].lower()}/{name_of(each)}\n" for each in found)


@contextmanager
def serving():
    """Yield a Kubectl that also answers the program at its `path`."""

    class Handler(socketserver.StreamRequestHandler):
        def handle(self):
            reply = kubectl.answer(*json.loads(self.rfile.readline()))
            self.wfile.write(json.dumps(reply._asdict()).encode())

    with TemporaryDirectory() as folder:  # a path in tmp_path can be too long for a socket
        kubectl = Kubectl(Path(folder))
        kubectl.path.write_text(f"#!{sys.executable} -S{CLIENT}")
        kubectl.path.chmod(0o755)
        with socketserver.UnixStreamServer(f"{kubectl.path}.socket", Handler) as server:
            threading.Thread(target=server.serve_forever, args=[0.01]).start()
            try:
                yield kubectl
            finally:
                server.shutdown()


def made(kind, name, labels=(), **spec):
    """An object whose UID is its name."""
    metadata = {"name": name, "uid": name, "labels": dict(labels)}
    return {"apiVersion": "v1", "kind": kind, "metadata": metadata, "spec": spec, "status": {}}


def chart_nodes(name="raft", labels=(), replicas=3, **pod):
    """The StatefulSet of a release of our chart. `pod` has fields of the pods' specification."""
    labels = {"app.kubernetes.io/instance": name, "app.kubernetes.io/component": "server", **dict(labels)}
    containers = [{"name": "raft", "image": "raft-zmq-server:1"}]
    template = {"metadata": {"labels": labels}, "spec": {"containers": containers, **pod}}
    nodes = made("StatefulSet", name, labels, replicas=replicas, template=template)
    nodes["metadata"]["annotations"] = {"raft-zmq/replicas": str(replicas)}
    return nodes


def node_pod(name, **status):
    """A pod of `chart_nodes()`."""
    template = chart_nodes()["spec"]["template"]
    return made("Pod", name, labels_of(template), **template["spec"]) | {"status": status}
