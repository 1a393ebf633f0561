"""Show keys and values, which may hold any bytes, as text or JSON."""

import base64


def printable(value: bytes) -> str:
    """Decode bytes; invalid UTF-8 becomes backslash escapes."""
    return value.decode("utf-8", "backslashreplace")


def one_line(value: bytes) -> str:
    """Decode bytes for a terminal, escaping invalid UTF-8 and all control characters."""
    text = value.decode("utf-8", "surrogateescape")
    if text.isprintable():
        return text

    # `repr` is by far the fastest way to escape. It also escapes backslashes and quotes, which this undoes.
    escaped = repr(text)[1:-1].replace("\\\\", "\0")
    return escaped.replace("\\udc", "\\x").replace("\\'", "'").replace("\0", "\\")


def readable(value: bytes) -> str:
    """Like `one_line`, but keep newlines and tabs."""
    return "\n".join("\t".join(map(one_line, line.split(b"\t"))) for line in value.split(b"\n"))


def json_fields(**fields: bytes | None) -> dict[str, str | None]:
    """Return bytes as JSON strings. Escapes are ambiguous, so invalid UTF-8 also gets a field NAME_base64."""
    shown: dict[str, str | None] = {}
    for name, data in fields.items():
        try:
            shown[name] = None if data is None else data.decode()
        except UnicodeDecodeError as error:
            shown[name] = printable(error.object)
            shown[f"{name}_base64"] = base64.b64encode(error.object).decode()
    return shown
