"""Files as people and Windows save them: the same content, or an error that names the cause."""

import gzip
import json
import pickle
import re
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from raft_zmq import settings
from raft_zmq.client import config
from raft_zmq.errors import SettingsError
from raft_zmq.yaml_file import parse_manifests, parse_yaml
from raftlab.base.texts import said, translate
from raftlab.classroom.spreadsheet import read_sheet
from raftlab.experiments.plan import catalog
from raftlab.learning.runtime.load import load
from raftlab.verdict.reading.gather import gather
from tests.raftlab.verdict.histories import operation
from tests.raftlab.verdict.verify_samples import history_lines, node_logs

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
@pytest.mark.parametrize("newline", ["\n", "\r\n"])
def test_byte_order_mark_and_line_endings_change_nothing(tmp_path: Path, name: str, newline: str) -> None:
    text, reader = FILES[name]
    wanted = reader(save(tmp_path / "original", name, text))
    assert reader(save(tmp_path / "saved", name, text.replace("\n", newline) + newline, "utf-8-sig")) == wanted


@every_file
@pytest.mark.parametrize("form", ["utf-16", "utf-16-le", "utf-16-be", "gzip"])
def test_other_forms_get_one_message(tmp_path: Path, name: str, form: str) -> None:
    """Without accents or a byte-order mark, UTF-16 is also valid UTF-8."""
    text, reader = FILES[name]
    plain = text.encode("ascii", "ignore")
    content = gzip.compress(plain) if form == "gzip" else plain.decode().encode(form)
    (tmp_path / name).write_bytes(content)
    with pytest.raises(SettingsError, match=rf"{re.escape(name)}:1: expected UTF-8 text, .* Save it as UTF-8 text"):
        reader(tmp_path / name)
    assert (tmp_path / name).read_bytes() == content


@every_file
def test_code_page_is_named_with_the_line(tmp_path: Path, name: str) -> None:
    """Nobody can know which characters were meant."""
    text, reader = FILES[name]
    line = next(number for number, line in enumerate(text.splitlines(), start=1) if not line.isascii())
    with pytest.raises(SettingsError, match=rf"{re.escape(name)}:{line}: expected UTF-8 text, found the byte 0x\w\w"):
        reader(save(tmp_path, name, text, "cp1252"))


@pytest.mark.parametrize(
    ("name", "reader", "fix"),
    [
        ("my_raft.py", read_class, "Guárdelo como texto UTF-8"),
        ("marks.csv", lambda file: read_sheet(file, (), ""), "En Excel, .* --encoding"),
    ],
)
def test_students_and_teachers_get_the_message_in_spanish(tmp_path: Path, name: str, reader, fix: str) -> None:
    with pytest.raises(SettingsError) as raised:
        reader(save(tmp_path, name, "# Muñoz", "cp1252"))
    error = pickle.loads(pickle.dumps(raised.value))  # as from a worker process
    assert re.search(f"{name}:1: se esperaba texto UTF-8, .* 0xF1.*{fix}", translate(said(error), "es"))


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
        ("experiment.yaml", "  - ", "\t- ", "experiment.yaml:5: not valid YAML: found character that cannot"),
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
        ("client.yaml", "auth: none", "auth: \u2018none\u2019", "client.yaml:3: not valid YAML: found the curly quote"),
        ("client.yaml", "id: práctica", "id: práctica\u00a0", "Line 2 contains a no-break space"),
        ("client.yaml", "auth: none", "auth: \x01", "client.yaml:3: not valid YAML: found the character U+0001"),
        (
            "raft-node.yaml",
            "auth:",
            "client_port: 07070\nauth:",
            "yaml:5: not valid YAML: 07070 would be an octal number",
        ),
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


@pytest.mark.parametrize(
    ("text", "value"),
    [("off", False), ("07", 7), ("'07070'", "07070"), ("“Split brain” explained", "“Split brain” explained")],
)
def test_unambiguous_value_is_accepted(text: str, value: object) -> None:
    assert parse_yaml(f"name:\t{text}", "file") == {"name": value}


def test_file_mode_in_a_manifest_is_octal() -> None:
    assert parse_manifests("defaultMode: 0400", "file") == [{"defaultMode": 0o400}]


def test_key_of_json_that_appears_twice_is_an_error(tmp_path: Path) -> None:
    file = save(tmp_path, "client.yaml", '{\n\t"auth": "none",\n\t"endpoints": ["h:1"],\n\t"endpoints": ["h:2"]\n}')
    with pytest.raises(SettingsError, match=r"client\.yaml:4: .*'endpoints' appears twice, first on line 3"):
        config.load(file)


def test_letter_case_of_file_names_is_ignored(tmp_path: Path) -> None:
    for name, text in (("HISTORY.JSONL", HISTORY), ("RAFT-2.LOG", LOG), ("Client.log", "RESULT")):
        save(tmp_path, name, text)
    found = gather(tmp_path)
    assert (len(found.histories.operations), len(found.logs), found.client) == (2, 1, ["RESULT"])
