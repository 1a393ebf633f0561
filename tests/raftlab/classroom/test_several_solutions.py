"""A repository with several MIT solutions is never graded or served by a guess."""

import pytest

from raft_zmq.errors import SettingsError
from raftlab.classroom.submissions import find_raft
from raftlab.learning.mit.solution import require_solution

FOLDERS = ["src/raft", *(f"work/labs/copy{number}/src/raft" for number in range(8))]


@pytest.mark.parametrize("find", [find_raft, require_solution], ids=["grade", "server new"])
def test_all_solutions_are_listed_at_any_depth(tmp_path, find):
    for folder in FOLDERS:
        (tmp_path / folder).mkdir(parents=True)
        (tmp_path / folder / "raft.go").write_text(f"// {folder}\nfunc Make(peers []*labrpc.ClientEnd) {{}}")
    with pytest.raises(SettingsError, match=r"several MIT lab solutions.*Specify one") as raised:
        find(tmp_path)
    assert [folder for folder in FOLDERS if f"{folder}/raft.go" not in str(raised.value)] == []
