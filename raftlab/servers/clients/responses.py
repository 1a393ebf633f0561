"""Interpret a node's response. For HTTP, server.yaml defines the rules."""

import base64
import re
from typing import Any, Literal, NamedTuple
from urllib.parse import urlsplit

import msgspec

from raftlab.servers.server_yaml.server_format import Answers, Compare, HttpClient, IncrementRequest, ReadRequest

Result = Literal["ok", "fail", "unknown"]

TEXT_MAX = 1000  # characters of a response to keep
FORM = re.compile(r"\{(node|key|value|expected)(\|base64)?\}")
QUOTED = re.compile(r'"[^"\\]*"')
ACCEPTED = 202  # "the processing has not been completed"
REDIRECTS = range(300, 400)
REPEAT_ELSEWHERE = (307, 308)  # other redirects can also follow a successful request
ABSENT = object()


class ServerAnswer(msgspec.Struct, frozen=True):
    """The interpreted response to an operation. "fail" means that it definitely had no effect.

    `text` is the response from the node or client program, or the reason why there was none. `status` is the HTTP
    status code. `is_of_node` says whether there was a response, and `swapped` whether a cas found the expected value.
    """

    result: Result
    value: str | None = None
    text: str = ""
    status: int = 0
    is_of_node: bool = True
    swapped: bool | None = None

    @property
    def said(self) -> str:
        """The response on a single line."""
        text = " ".join(self.text.split())
        if not self.status:
            return text
        return f"status {self.status}: {text}" if text else f"status {self.status}"


class HttpResponse(NamedTuple):
    """An HTTP response from the node at this port."""

    port: int | None
    status: int
    text: str
    location: str = ""  # of a redirect

    @property
    def sends_elsewhere(self) -> bool:
        """Whether it redirects to another node. A redirect to the same node can follow a successful write."""
        if self.status not in REDIRECTS:
            return False
        return self.status in REPEAT_ELSEWHERE or not self.location or _port(self.location) not in (None, self.port)

    def is_one_of(self, answers: Answers) -> bool:
        """Whether it matches one of these status codes or strings."""
        return any(answer == self.status if isinstance(answer, int) else answer in self.text for answer in answers)


def understand(client: HttpClient, op: str, key: str, response: HttpResponse) -> ServerAnswer:
    """Interpret the response according to server.yaml."""
    result, value = _understand(client, op, key, response)
    text = f"redirect to {response.location}" if response.location else response.text
    swapped = _swapped(client.cas, response) if client.cas and op == "cas" and result == "ok" else None
    return ServerAnswer(result, value, text[:TEXT_MAX], response.status, swapped=swapped)


def _swapped(cas: Compare, response: HttpResponse) -> bool:
    return not response.is_one_of(cas.mismatch) and (cas.swapped is None or is_done(cas.swapped, response))


def is_integer(text: str) -> bool:
    return re.fullmatch("-?[0-9]{1,18}", text) is not None


def _understand(client: HttpClient, op: str, key: str, response: HttpResponse) -> tuple[Result, str | None]:
    request = getattr(client, op)
    if response.is_one_of(client.not_done):
        return "fail", None
    if isinstance(request, ReadRequest) and response.is_one_of(request.missing):
        return "ok", None
    if isinstance(request, Compare) and response.is_one_of(request.mismatch):
        return "ok", None
    if not is_done(request.done, response):
        return "fail" if response.sends_elsewhere else "unknown", None
    if not isinstance(request, ReadRequest | IncrementRequest) or request.read is None:
        return "ok", None
    try:
        value = value_at(fill(request.read, {"key": key}), response.text) or None
    except ValueError:
        return "unknown", None
    return ("ok", value) if isinstance(request, ReadRequest) or is_integer(value or "") else ("unknown", None)


def is_done(done: int | str | None, response: HttpResponse) -> bool:
    """Whether the response indicates success, based on its status code or its body."""
    if done is None:
        return response.status // 100 == 2 and response.status != ACCEPTED
    if isinstance(done, int):
        return response.status == done
    return has(done, response.text)


def has(place: str, text: str) -> bool:
    """Whether JSON has this path ("ok") or path and value ("status=success"). For other bodies, a substring test."""
    try:
        found = msgspec.json.decode(text)
    except msgspec.DecodeError:
        found = None
    if not isinstance(found, dict | list):
        return place in text
    path, is_given, wanted = place.partition("=")
    value = _find(path, found)
    if is_given:
        return value is not ABSENT and as_text(value) == wanted
    if value is None:
        # {"Ok": null} is a successful unit result in Rust, but {"result": null, "error": …} is a failure
        return len(found) == 1
    return value is not ABSENT and value is not False


def value_at(place: str, text: str) -> str | None:
    """Extract the value: the whole body, or a JSON path such as "kvs.0.value|base64". None if it is absent.

    If the body is a JSON string, its contents are the value. Raises ValueError if a path is given and the body is not
    JSON.
    """
    if not place:
        plain = text.strip()
        if plain == "null":
            return None
        return (plain[1:-1] if QUOTED.fullmatch(plain) else plain) or None
    path, _, coding = place.partition("|")
    try:
        found = _find(path, msgspec.json.decode(text))
    except msgspec.DecodeError:
        raise ValueError("not JSON") from None
    if found in (ABSENT, None):
        return None
    return base64.b64decode(as_text(found)).decode(errors="replace") if coding == "base64" else as_text(found)


def _find(path: str, found: Any) -> Any:
    """The value at this JSON path, or ABSENT."""
    for name in path.split("."):
        if isinstance(found, list) and name.isdigit():
            found = found[int(name)] if int(name) < len(found) else ABSENT
        else:
            found = found.get(name, ABSENT) if isinstance(found, dict) else ABSENT
    return found


def as_text(value: object) -> str:
    """Format a value as JSON, but leave strings unquoted."""
    return value if isinstance(value, str) else msgspec.json.encode(value).decode()


def fill(form: str, texts: dict[str, str]) -> str:
    """Replace the placeholders of a request, such as {key|base64}."""

    def text(found: re.Match[str]) -> str:
        plain = texts[found[1]]
        return base64.b64encode(plain.encode()).decode() if found[2] else plain

    return FORM.sub(text, form)


def _port(address: str) -> int | None:
    try:
        return urlsplit(address).port
    except ValueError:  # not a valid URL
        return None
