"""Print the public Python names with their parameters: `python -m tools.public_names`.

`tests/outputs/public_names.txt` records them, so a change that would break users' programs shows up in a diff.
"""

import inspect
import re
from collections.abc import Iterator
from enum import Enum
from importlib import import_module
from typing import Any

PUBLIC = {  # CONTRIBUTING.md describes them; "*": every class that the module defines
    "raft_zmq.client.client": ("RaftClient",),
    "raft_zmq.client.async_client": ("AsyncClient",),
    "raft_zmq.client.lock": ("Lock",),
    "raft_zmq.local.embedded": ("embedded_node",),
    "raft_zmq.state_machine.struct_machine": ("StructMachine",),
    "raft_zmq.client.config": ("ClientConfig", "load"),
    "raft_zmq.errors": "*",
    "raft_zmq.state_machine.interface": "*",
    "raft_zmq.core.interface": "*",
    "raftlab.learning": "*",
    "raftlab.service_lesson": "*",
}


def public_names() -> Iterator[str]:
    """Each name with its parameters, and those of its methods."""
    for module, names in PUBLIC.items():
        for name, value in vars(import_module(module)).items():
            is_class_here = inspect.isclass(value) and (value.__module__, value.__name__) == (module, name)
            if name in names or (names == "*" and is_class_here and not name.startswith("_")):
                yield f"{module}.{name}{_parameters(value)}"
                if inspect.isclass(value):
                    yield from (f"    {method}" for method in _methods(value))


def _methods(value: type) -> Iterator[str]:
    for name, member in vars(value).items():
        if not name.startswith("_") and (inspect.isfunction(member) or isinstance(member, property)):
            yield name if isinstance(member, property) else name + _parameters(member)


def _parameters(value: Any) -> str:
    """The parameters with their defaults, or "" for a class that defines no constructor."""
    if inspect.isclass(value) and issubclass(value, Enum | Exception):
        return ""
    parameters = inspect.signature(value).parameters.values()
    found = [str(one.replace(annotation=one.empty)) for one in parameters if one.name != "self"]
    return "" if found == ["*args", "**kwargs"] else re.sub(" at 0x[0-9a-f]+", "", f"({', '.join(found)})")


if __name__ == "__main__":
    print("\n".join(public_names()))
