"""Compare the names in the Go client template with those in the user's Go code.

gob silently drops a field that only one side has, so a wrong name looks like a server that rejects every write.
"""

import contextlib
import re
from collections.abc import Iterable, Sequence
from itertools import islice
from pathlib import Path

from raftlab.verdict.words import listed

# The names in templates/go-rpc/lab-client.go: its fields, and also the service, the method and the operations
FIELDS = ("Operacion", "Clave", "Valor", "ValorADevolver", "EsLider")
NAMES = ("NodoRaft", "SometerOperacionRaft", *FIELDS, "escribir", "leer")
CLIENT = "lab-client.go"
FILES_MAX = 500  # a folder with more Go files is not one project


def warning(sources: Iterable[str]) -> str:
    """What to change in the template, given the text of the user's Go files; "" if they have all of its names."""
    return advice(_absent(NAMES, sources))


def unknown_in(folder: Path) -> list[str]:
    """The template's names that the folder's client still uses, but that the server's code beside it lacks."""
    client = _text(folder / CLIENT)
    files = list(islice(folder.rglob("*.go"), FILES_MAX)) if client else []
    sources = [_text(file) for file in files if file.name != CLIENT]
    if len(files) == FILES_MAX or not any('"net/rpc"' in text for text in sources):
        return []

    adapted = _absent(NAMES, [client])
    return [name for name in _absent(NAMES, sources) if name not in adapted]


def advice(unknown: Sequence[str]) -> str:
    if not unknown:
        return ""
    fields = " net/rpc ignores a field with another name, and reports no error." if set(unknown) & set(FIELDS) else ""
    return f"Edit {CLIENT}: it uses {listed(unknown)}, which your Go code does not contain.{fields}"


def _text(file: Path) -> str:
    with contextlib.suppress(OSError):
        return file.read_text(encoding="utf-8", errors="replace")
    return ""


def _absent(names: Iterable[str], texts: Iterable[str]) -> list[str]:
    words = {word for text in texts for word in re.findall(r"\w+", text)}
    return [name for name in names if name not in words]
