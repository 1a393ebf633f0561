"""Show keys and values, which may hold any bytes, as text or JSON.

Escapes are for people, and can be ambiguous. Each function leaves the work to C, because values can be large.
"""

import base64


def printable(value: bytes) -> str:
    """Decode UTF-8. Anything else is binary data."""
    try:
        return value.decode()
    except UnicodeDecodeError:
        return _binary(value)


def one_line(value: bytes) -> str:
    """Like `printable`, but escape control characters too."""
    try:
        text = value.decode()
    except UnicodeDecodeError:
        return _binary(value)
    if text.isprintable():
        return text
    return repr(text)[1:-1].replace("\\'", "'").replace("\\\\", "\\")  # text keeps its quotes and backslashes


def readable(value: bytes) -> str:
    """Like `one_line`, but keep newlines and tabs."""
    return "\n".join("\t".join(map(one_line, line.split(b"\t"))) for line in value.split(b"\n"))


def json_fields(**fields: bytes | None) -> dict[str, str | None]:
    """Return bytes as JSON strings. Binary data also gets a field NAME_base64."""
    shown: dict[str, str | None] = {}
    for name, data in fields.items():
        try:
            shown[name] = None if data is None else data.decode()
        except UnicodeDecodeError as error:
            shown[name] = _binary(error.object)
            shown[f"{name}_base64"] = base64.b64encode(error.object).decode()
    return shown


def _binary(value: bytes) -> str:
    """Escape backslashes, and each byte that is not printable ASCII."""
    return value.decode("latin-1").encode("unicode_escape").decode()
