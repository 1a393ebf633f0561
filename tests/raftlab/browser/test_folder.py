"""The web page is written into a folder that can have other files."""

import pytest

from raft_zmq.errors import SettingsError
from raftlab.browser.folder import replace, write_list


def site(folder, **files):
    """A new site; `__` in a name is a slash."""
    for name, text in files.items():
        path = folder / name.replace("__", "/")
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
    write_list(folder, "v1")
    return folder


def names(folder):
    return sorted(path.relative_to(folder).as_posix() for path in folder.rglob("*") if path.is_file())


@pytest.fixture
def public(tmp_path):
    """A folder that a static host shows, in a repository."""
    folder = tmp_path / "public"
    (folder / ".git").mkdir(parents=True)
    (folder / ".git" / "HEAD").write_text("ref: refs/heads/pages")
    (folder / "CNAME").write_text("raft.example.org")
    return folder


def test_other_files_stay(public, tmp_path):
    replace(public, site(tmp_path / "first", index="1", old__only="1"))
    replace(public, site(tmp_path / "second", index="2", new="2"))
    assert names(public) == [".git/HEAD", "CNAME", "files.js", "index", "new", "version.txt"]
    assert (public / "index").read_text() == "2"


def test_a_file_of_somebody_else_is_not_replaced(public, tmp_path):
    (public / "index").write_text("mine")
    with pytest.raises(SettingsError, match="did not write, or that have been modified since: index"):
        replace(public, site(tmp_path / "first", index="1", more="1"))
    assert names(public) == [".git/HEAD", "CNAME", "index"]


def test_a_changed_file_is_not_replaced(public, tmp_path):
    replace(public, site(tmp_path / "first", index="1", old="1"))
    for name in ("index", "old"):
        (public / name).write_text("with a banner")
    with pytest.raises(SettingsError, match="index"):
        replace(public, site(tmp_path / "second", index="2"))
    replace(public, site(tmp_path / "third", new="3"))
    assert (public / "old").read_text() == "with a banner"


def test_the_site_of_an_earlier_version_is_replaced(tmp_path):
    """Its list has only names."""
    folder = tmp_path / "site"
    folder.mkdir()
    for name in ("index", "old"):
        (folder / name).write_text("1")
    (folder / "files.js").write_text('const VERSION = "1";\nconst FILES = ["./","index","old","../outside"];\n')
    (folder / "version.txt").write_text("1")
    (tmp_path / "outside").write_text("stays")
    replace(folder, site(tmp_path / "new", index="2"))
    assert names(tmp_path / "site") == ["files.js", "index", "version.txt"]
    assert (tmp_path / "outside").exists()
