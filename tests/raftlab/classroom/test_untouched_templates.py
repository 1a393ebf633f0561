"""A template beside a solution is never graded in its place."""

import pytest

from raftlab.classroom.submissions import find_raft, find_service, gather
from raftlab.classroom.untouched import digest, is_untouched
from raftlab.learning.new import SERVICE_TEMPLATE, TEMPLATE
from raftlab.learning.runtime.languages import LANGUAGES, TEMPLATES

RAFTS = {".py": TEMPLATE} | {suffix: TEMPLATES / f"my_raft{suffix}" for suffix in LANGUAGES}
WORK = b"\nwork()\n"


def write(file, content):
    file.write_bytes(content)
    return file


@pytest.mark.parametrize("template", [*RAFTS.values(), SERVICE_TEMPLATE], ids=lambda file: file.name)
def test_current_template_is_known(template):
    assert is_untouched(template), f"add {digest(template.read_bytes())} to TEMPLATE_DIGESTS"


@pytest.mark.parametrize("template", [*RAFTS.values(), SERVICE_TEMPLATE], ids=lambda file: file.name)
def test_template_survives_an_editor_that_saves_in_a_code_page(template):
    assert template.read_bytes().isascii()


@pytest.mark.parametrize("untouched", RAFTS)
@pytest.mark.parametrize("solved", RAFTS)
def test_solution_wins_in_any_language(tmp_path, untouched, solved):
    comment = b"# Ana\n" if untouched == ".py" else b"// Ana\n"
    saved_on_windows = b"\xef\xbb\xbf" + comment + RAFTS[untouched].read_bytes().replace(b"\n", b"\r\n")
    write(tmp_path / f"my_raft{untouched}", saved_on_windows)
    solution = write(tmp_path / f"raft{solved}", RAFTS[solved].read_bytes() + WORK)

    assert find_raft(tmp_path) == solution


@pytest.mark.parametrize("suffix", RAFTS)
def test_template_is_graded_if_there_is_no_solution(tmp_path, suffix):
    write(tmp_path / "plot.py", WORK)
    write(tmp_path / "my_service.py", SERVICE_TEMPLATE.read_bytes())
    write(tmp_path / "my_raft.py", TEMPLATE.read_bytes())
    template = write(tmp_path / f"my_raft{suffix}", RAFTS[suffix].read_bytes())

    assert find_raft(tmp_path) == template


def test_service_wins_too(tmp_path):
    write(tmp_path / "my_service.py", SERVICE_TEMPLATE.read_bytes())
    solution = write(tmp_path / "store.py", SERVICE_TEMPLATE.read_bytes() + WORK)

    assert find_service(tmp_path) == solution


def test_downloaded_template_does_not_replace_the_solution(tmp_path):
    template = write(tmp_path / "my_raft.py.txt", TEMPLATE.read_bytes())
    solution = write(tmp_path / "my_raft.py", TEMPLATE.read_bytes() + WORK)

    gather([(file.name, file) for file in (template, solution)], tmp_path / "copy")

    assert find_raft(tmp_path / "copy").read_bytes() == solution.read_bytes()


def test_submitted_suffix_becomes_lowercase_for_the_compiler(tmp_path):
    file = write(tmp_path / "Raft.GO", RAFTS[".go"].read_bytes())

    gather([(file.name, file)], tmp_path / "copy")

    assert find_raft(tmp_path / "copy").name == "Raft.go"
