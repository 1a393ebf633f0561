"""Ansible's local connection, with modules that start faster.

Ansible sends each module as a zip file with the source of its libraries, which Python compiles again for every task. On
the controller, the same libraries are installed, with byte code. They are used if `ansible` is already imported.
The zip file is then left out, because with PYTHONUNBUFFERED set, Python reads its input one byte at a time.
"""

import base64
import gc
import re

from ansible.plugins.connection.local import Connection as LocalConnection
from ansible.plugins.loader import filter_loader, lookup_loader, test_loader

DOCUMENTATION = """
name: lab_local
short_description: Run the modules of ansible-core on the controller
description: Like ansible.builtin.local, but modules use the installed copy of Ansible.
extends_documentation_fragment: [connection_pipelining]
"""

MODULE_WRAPPER = b"\ndef _ansiballz_main("
BUILTIN_MODULE = b"module_fqn='ansible.modules."  # other modules exist only in the zip file
_ZIP_FILE = re.compile(rb"(?<=\nzip_data=')[^']*")
_RESPAWN = b"ansible/module_utils/common/respawn.py"  # modules such as apt use it to restart with the system's Python

# Ansible imports this file before it forks a process for each task. Otherwise, each would load these plugins again.
filter_loader.get("default")
test_loader.get("match")
lookup_loader.get("env", class_only=True)
gc.freeze()  # a garbage collection in those processes would touch, and so copy, all memory of this one
gc.set_threshold(50_000)


def _only_if_needed(zip_file: re.Match[bytes]) -> bytes:
    """Another Python has no installed Ansible, and imports it from the zip file."""
    return zip_file[0] if _RESPAWN in base64.b64decode(zip_file[0]) else b""


class Connection(LocalConnection):
    """Replaces the zip file with one import in each built-in module that Ansible pipes to Python."""

    def exec_command(self, cmd: str, in_data: bytes | None = None, sudoable: bool = True) -> tuple[int, bytes, bytes]:
        """Run a command. Any other input stays unchanged."""
        if in_data and BUILTIN_MODULE in in_data:
            in_data = in_data.replace(MODULE_WRAPPER, b"\nimport ansible" + MODULE_WRAPPER, 1)
            in_data = _ZIP_FILE.sub(_only_if_needed, in_data)
        return super().exec_command(cmd, in_data, sudoable)
