"""A command that writes a file leaves the files beside it alone, whatever their names."""

import pytest

from raft_zmq.keys import key_folder
from raft_zmq.keys.pairs import ClientRole
from raft_zmq.local import folder
from raftlab.classroom import spreadsheet


@pytest.mark.parametrize(
    ("name", "write"),
    [
        ("marks.csv", lambda file: (spreadsheet.check_closed(file), spreadsheet.write(file, b"admin"))),
        ("clients.yaml", lambda file: key_folder.generate(file.parent, {"admin": ClientRole.ADMIN})),
        ("client.yaml", lambda file: folder._write(file, "admin")),
    ],
)
def test_files_with_similar_names_stay(name, write, tmp_path):
    file = tmp_path / name
    others = [file.with_suffix(".new"), *(tmp_path / f"{name}{end}" for end in (".new", ".part", ".1.part"))]
    for other in others:
        other.write_text("mine")
    write(file)
    assert "admin" in file.read_text()
    assert [other.read_text() for other in others] == ["mine"] * len(others)
    assert set(tmp_path.glob(f"{file.stem}.*")) == {file, *others}
