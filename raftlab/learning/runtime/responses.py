"""Read the lines that a program in another language writes to its standard output."""

import re
from typing import Any

import msgspec

from raftlab.base.texts import Text

# Also matches a faulty response, which must be reported instead of being taken for a debug message.
STATE_FIELD = re.compile(rb"""["'](role|current_term|commit_index)["']\s*:""", re.IGNORECASE)
# The last two are how JavaScript encodes an empty Uint8Array and an empty Buffer.
EMPTY_COMMANDS: tuple[object, ...] = (None, [], {}, {"type": "Buffer", "data": []})
LISTS = ("peers", "append", "actions", "handles")
FOUND_BYTES_MAX = 200


def is_debug_message(line: bytes) -> bool:
    """Whether this is a complete line that is not meant as a response."""
    return line.endswith(b"\n") and not STATE_FIELD.search(line)


def decode(line: bytes, decoder: msgspec.json.Decoder[Any]) -> Any:
    """Decode a response, accepting each language's form of an empty value. Raises msgspec.DecodeError."""
    try:
        return decoder.decode(line)
    except msgspec.ValidationError:
        response = msgspec.json.decode(line)
        if not isinstance(response, dict):
            raise
    _fill_empty_values(response)
    return decoder.decode(msgspec.json.encode(response))


def _fill_empty_values(response: dict[str, Any]) -> None:
    """Replace null votes, lists and commands. A null number stays an error, because JavaScript writes NaN that way."""
    if response.get("voted_for") is None:
        response["voted_for"] = ""
    response.update({name: [] for name in LISTS if name in response and response[name] is None})

    entries = _objects(response.get("append")) + _objects(response.get("log"))
    messages = [action.get("message") for action in _objects(response.get("actions"))]
    for message in _objects(messages):
        if message.get("entries") is None:
            message["entries"] = []
        entries += _objects(message["entries"])

    for entry in entries:
        if entry.get("command") in EMPTY_COMMANDS:
            entry["command"] = ""


def _objects(values: object) -> list[dict[str, Any]]:
    """The objects in a list. Anything else is left for the decoder to reject."""
    return [value for value in values if isinstance(value, dict)] if isinstance(values, list) else []


def explain_invalid(name: str, line: bytes, error: Exception) -> Text:
    """Say why the line is not a valid response, with the fix if the error shows it."""
    found = line[:FOUND_BYTES_MAX].decode(errors="replace").strip()
    problem = Text(t"{name}: invalid response: {error}. Found: {found}")
    if _is_in_command(line, str(error)):
        return Text(t'{problem}. Store each command exactly as you received it. For a no-op, use "".')
    lacks_state = re.fullmatch(r"Object missing required field `\w+`", str(error))
    if lacks_state or not line.startswith(b'{"'):
        return Text(t"{problem}. Print your own messages to standard error.")
    return problem


def _is_in_command(line: bytes, error: str) -> bool:
    """Whether the error is in an entry's command. msgspec gives an offset for malformed JSON, and otherwise a path."""
    if offset := re.search(r"\(byte (\d+)\)", error):
        return bool(re.search(rb'"command":[^,}]*$', line[: int(offset[1])]))
    return "].command" in error
