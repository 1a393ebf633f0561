"""Compare the names in the Go client template with those in the user's Go code.

gob silently drops a field that only one side has, so a wrong name looks like a server that rejects every write.
"""

import re
from collections.abc import Iterable

from raftlab.checker.words import listed

# The service, the method, the fields and the operations in templates/go-rpc/lab-client.go
NAMES = (
    *("NodoRaft", "SometerOperacionRaft"),
    *("Operacion", "Clave", "Valor", "ValorADevolver", "EsLider"),
    *("escribir", "leer"),
)


def warning(sources: Iterable[str]) -> str:
    """What to change in lab-client.go, given the text of the user's Go files; "" if they have all of its names."""
    words = {word for text in sources for word in re.findall(r"\w+", text)}
    missing = [name for name in NAMES if name not in words]
    if not missing:
        return ""
    return (
        f"Edit lab-client.go: it uses {listed(missing)}, which your Go code does not contain. net/rpc ignores a field "
        "with another name, and reports no error."
    )
