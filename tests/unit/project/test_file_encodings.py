"""Files as people and Windows save them: the same content, or an error that names the cause."""

import gzip
import json
import re
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from raft_zmq import settings
from raft_zmq.client import config
from raft_zmq.errors import SettingsError
from raftlab.checker.reading.gather import gather
from raftlab.experiments.plan import catalog
from raftlab.learning.runtime.load import load
from tests.unit.histories import operation
from tests.unit.verify_samples import history_lines, node_logs

SETTINGS = """\
# Configuración del nodo
cluster_id: práctica
members: raft-0=host-a:6001:6000
data_dir: /srv/señales
auth: none
"""
CLIENT = """\
# Cliente de la práctica
cluster_id: práctica
auth: none
endpoints:
  - raft-0=host-a:6000
"""
EXPERIMENT = """\
# Un líder que falla
name: my-experiment
lesson: Mueren el líder y su sucesor, señor.
steps:
  - {action: kill, target: leader, duration: 3s}
expect: {lost_writes: 0}
"""
STUDENT_RAFT = '''\
"""Mi Raft."""
class Raft:
    """Una máquina de estados."""

    def on_message(self, sender, message):
        return "¡Hola!"
'''
HISTORY = "\n".join(
    history_lines([operation("José", 1, "put", 1, 2, value="été"), operation("José", 2, "get", 3, 4, output="été")])
)
LOG = "\n".join(json.dumps({**line, "reason": "señal"}, ensure_ascii=False) for line in node_logs()["raft-2"])


def read_history(file: Path) -> Any:
    found = gather(file.parent).histories
    if found.error:
        raise SettingsError(found.error)
    return found.operations


def read_log(file: Path) -> Any:
    [log] = gather(file.parent).logs
    if log.invalid_events:
        raise SettingsError(log.invalid_events[0])
    return [event.raw for event in log.events], log.other_lines


def read_class(file: Path) -> Any:
    found = load(file)
    return found.__name__, found.__doc__, found.on_message(None, "", None)  # type: ignore[arg-type]


Reader = Callable[[Path], Any]
FILES: dict[str, tuple[str, Reader]] = {
    "raft-node.yaml": (SETTINGS, lambda file: settings.load({"node_id": "raft-0"}, {}, file)),
    "client.yaml": (CLIENT, config.load),
    "experiment.yaml": (EXPERIMENT, catalog.read),
    "my_raft.py": (STUDENT_RAFT, read_class),
    "history.jsonl": (HISTORY, read_history),
    "raft-2.log": (LOG, read_log),
}
every_file = pytest.mark.parametrize("name", FILES)


def save(folder: Path, name: str, text: str, encoding: str = "utf-8") -> Path:
    folder.mkdir(exist_ok=True)
    (folder / name).write_bytes(text.encode(encoding))
    return folder / name


@every_file
@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "utf-16-le", "utf-16-be"])
@pytest.mark.parametrize("newline", ["\n", "\r\n"])
def test_content_is_the_same(tmp_path: Path, name: str, encoding: str, newline: str) -> None:
    text, reader = FILES[name]
    wanted = reader(save(tmp_path / "original", name, text))
    saved = save(tmp_path / "saved", name, text.replace("\n", newline) + newline, encoding)
    if name.endswith(".py") and encoding.startswith("utf-16"):  # Python reads no UTF-16
        with pytest.raises(SettingsError, match=r"my_raft\.py: expected UTF-8 text, found UTF-16"):
            reader(saved)
    else:
        assert reader(saved) == wanted


@every_file
def test_packed_file_is_called_so(tmp_path: Path, name: str) -> None:
    """As downloads often are."""
    text, reader = FILES[name]
    file = save(tmp_path / "saved", name, "")
    file.write_bytes(gzip.compress(text.encode()))
    with pytest.raises(SettingsError, match=rf"{re.escape(name)} is compressed. Decompress it first"):
        reader(file)


@every_file
def test_code_page_is_named_with_the_line(tmp_path: Path, name: str) -> None:
    """Nobody can know which characters were meant."""
    text, reader = FILES[name]
    line = next(number for number, line in enumerate(text.splitlines(), start=1) if not line.isascii())
    with pytest.raises(SettingsError, match=rf"{re.escape(name)}:{line}: expected UTF-8 text, found the byte 0x\w\w"):
        reader(save(tmp_path, name, text, "cp1252"))


def test_declared_encoding_of_a_class_is_used(tmp_path: Path) -> None:
    text = f"# -*- coding: latin-1 -*-\n{STUDENT_RAFT}"
    assert read_class(save(tmp_path, "MY_RAFT.PY", text, "latin-1"))[2] == "¡Hola!"


@pytest.mark.parametrize(
    ("name", "old", "new", "message"),
    [
        (
            "history.jsonl",
            '{"client"',
            'Exported on Monday\n{"client"',
            "history.jsonl:1: not a valid operation: 'Exported",
        ),
        ("history.jsonl", '"put"', '"PUT"', "Invalid enum value 'PUT' - at `$.op`"),
        ("experiment.yaml", "steps:", "Steps:", "experiment.yaml:4: unknown field Steps. Allowed: name, lesson, "),
        ("experiment.yaml", "  - ", "\t- ", r"experiment.yaml:5: not valid YAML: found character '\t'"),
        ("experiment.yaml", "name: ", "name:\u00a0", "Line 2 contains a no-break space (U+00A0). Replace it"),
        ("raft-node.yaml", "auth:", "Auth:", "'Auth' (file"),
        ("raft-node.yaml", "auth: ", "auth:\u00a0", "Line 5 contains a no-break space"),
        ("client.yaml", "  - ", "\t- ", "Line 5 begins with a tab. Replace it with spaces."),
        (
            "client.yaml",
            "auth:",
            "cluster_id: raft\nauth:",
            "client.yaml:3: not valid YAML: 'cluster_id' appears twice",
        ),
        (
            "raft-node.yaml",
            "auth:",
            "cluster_id: raft\nauth:",
            "raft-node.yaml:5: not valid YAML: 'cluster_id' appears",
        ),
        ("raft-node.yaml", "auth: none", "auth: “none", "raft-node.yaml:5: not valid YAML: found the curly quote “"),
        ("raft-node.yaml", "práctica", "2026", "found 2026 (Expected `str`, got `int`). Quote this string."),
        (
            "my_raft.py",
            '        return "',
            '\treturn 1\n        return "',
            "line 6: TabError: inconsistent use of tabs",
        ),
    ],
)
def test_error_names_the_cause(tmp_path: Path, name: str, old: str, new: str, message: str) -> None:
    text, reader = FILES[name]
    with pytest.raises(SettingsError) as raised:
        reader(save(tmp_path, name, text.replace(old, new, 1)))
    assert message in str(raised.value)


@pytest.mark.parametrize("name", ["raft-node.yaml", "client.yaml"])
@pytest.mark.parametrize("quoted", ["\u201cpráctica\u201d", "\u2018práctica\u2019", "\u00a0práctica\u00a0"])
def test_marks_around_a_value_are_ignored(tmp_path: Path, name: str, quoted: str) -> None:
    """Word processors and web pages put them there."""
    text, reader = FILES[name]
    wanted = reader(save(tmp_path / "original", name, text))
    assert reader(save(tmp_path / "saved", name, text.replace("práctica\n", f"{quoted}\n"))) == wanted


def test_key_of_json_that_appears_twice_is_an_error(tmp_path: Path) -> None:
    file = save(tmp_path, "client.yaml", '{\n\t"auth": "none",\n\t"endpoints": ["h:1"],\n\t"endpoints": ["h:2"]\n}')
    with pytest.raises(SettingsError, match=r"client\.yaml:4: .*'endpoints' appears twice, first on line 3"):
        config.load(file)


def test_letter_case_of_file_names_is_ignored(tmp_path: Path) -> None:
    for name, text in (("HISTORY.JSONL", HISTORY), ("RAFT-2.LOG", LOG), ("Client.log", "RESULT")):
        save(tmp_path, name, text)
    found = gather(tmp_path)
    assert (len(found.histories.operations), len(found.logs), found.client) == (2, 1, ["RESULT"])
