"""The editor loses no code: with two tabs, with full storage, with any file, and after an upgrade."""

import json
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from playwright.sync_api import Browser

from tests.raftlab.browser.page.page import EDITOR, Page, new_visitor
from tests.raftlab.browser.page.server import FOLDERS, address_of, serve_site

pytestmark = [pytest.mark.browser, pytest.mark.node, pytest.mark.timeout(900)]  # a busy machine builds for minutes

PREFIX = f"raftlab {FOLDERS[0]} "
# All of localStorage after a visit to that release's page: one solved task, "Start over", a grading, and an edit.
RELEASED = json.loads((Path(__file__).parents[3] / "released" / "page-storage-0.12.0.json").read_text(encoding="utf-8"))
VERSIONS = "import('./versions.js')"
FILL_STORAGE = """for (let size = 1 << 23; size; size >>= 1) {
  try { localStorage.setItem(`filler ${size}`, 'x'.repeat(size)); } catch {}
}
try { for (;;) localStorage['filler 1024'] = (localStorage['filler 1024'] ?? '') + 'x'; } catch {}"""
FREE_STORAGE = (
    "Object.keys(localStorage).filter((key) => key.startsWith('filler')).map((key) => delete localStorage[key])"
)
WARNS_ON_LEAVING = "!dispatchEvent(new Event('beforeunload', {cancelable: true}))"


@pytest.fixture(scope="module")
def visit(chromium: Browser) -> Iterator[Page]:
    with serve_site() as server, new_visitor(chromium, server) as page:
        page.visit(f"{address_of(server)}#write")
        page.wait_for(".cm-content")
        yield page


@pytest.fixture
def tab(visit: Page) -> Page:
    """An editor with the code `mine`, without versions. Its visitor agrees to everything."""
    visit.evaluate("localStorage.clear()")
    visit.write("")
    visit.write("mine")
    visit.evaluate("dispatchEvent(new Event('focus'))")
    answer(visit, True)
    return visit


@contextmanager
def second_tab(page: Page) -> Iterator[Page]:
    """The page once more, in a frame. Like a tab, it has its own scripts and shares the storage."""
    page.evaluate(
        """new Promise((onload) => document.body.append(
          Object.assign(document.createElement('iframe'), {src: 'index.html?second#write', height: 600, onload})
        )).then(() => true)"""
    )
    try:
        second = Page(page.tab.frames[-1], page.server)
        second.wait_for(".cm-content")
        yield second
    finally:
        page.evaluate("document.querySelector('iframe').remove()")


def answer(page: Page, agrees: bool) -> None:
    page.evaluate(f"window.asked = [], void (window.confirm = (text) => asked.push(text) && {json.dumps(agrees)})")


def kept(page: Page) -> list[str]:
    return page.evaluate(f"{VERSIONS}.then(({{versions}}) => versions().map(({{text}}) => text))")


def grade_many(page: Page) -> None:
    """Keep more gradings than the list has room for."""
    page.evaluate(
        f"{VERSIONS}.then(({{keepGraded}}) => {{ for (let n = 0; n < 45; n++) keepGraded(`${{n}}`, {{}}); }})"
    )


def transfer(*contents: str) -> str:
    """A DataTransfer with one file for each JavaScript expression."""
    added = "".join(f"data.items.add(new File([{content}], 'my.py'));" for content in contents)
    return f"((data) => {{ {added} return data; }})(new DataTransfer())"


def drop(page: Page, *contents: str) -> None:
    options = f"{{dataTransfer: {transfer(*contents)}, bubbles: true, cancelable: true}}"
    page.evaluate(f"document.querySelector('.cm-content').dispatchEvent(new DragEvent('drop', {options}))")


def test_start_over_asks_and_its_backup_outlives_all_gradings(tab: Page) -> None:
    answer(tab, False)
    tab.click("#template")
    assert tab.evaluate(EDITOR) == "mine"

    answer(tab, True)
    tab.click("#template")
    assert "class MyRaft" in tab.evaluate(EDITOR)
    tab.evaluate(f"{VERSIONS}.then(({{keepGraded}}) => keepGraded('mine', {{}}))")
    grade_many(tab)
    assert kept(tab) == [*map(str, range(44, 4, -1)), "mine"]


def test_list_restores_the_version_that_it_names(tab: Page) -> None:
    tab.click("#template")
    with second_tab(tab) as second:
        second.evaluate(f"{VERSIONS}.then(({{keepBackup}}) => keepBackup('newer'))")  # no event tells its own tab
        second.restore(1)
        assert second.evaluate(EDITOR) == "mine"
        tab.wait(f"{EDITOR}.then((text) => text === 'mine')")
        tab.wait("document.querySelector('#versions').length === 3")  # its title, and both versions


def test_arrow_key_on_the_closed_list_replaces_no_code(tab: Page) -> None:
    tab.click("#template")
    tab.write("newer")
    tab.tab.locator("#versions").press("ArrowDown")
    assert tab.evaluate(EDITOR) == "newer"
    tab.press("#restore")
    assert tab.evaluate(EDITOR) == "mine"


def test_undo_leaves_what_another_tab_has_typed(tab: Page) -> None:
    with second_tab(tab) as second:
        second.write("mine and theirs")
        tab.wait(f"{EDITOR}.then((text) => text.includes('theirs'))")
    tab.tab.locator(".cm-content").press("ControlOrMeta+z")
    assert "and theirs" in tab.evaluate(EDITOR)


def test_code_of_a_tab_that_went_unnoticed_becomes_a_version(tab: Page) -> None:
    tab.evaluate(f"localStorage.setItem('{PREFIX}my_raft', 'theirs')")
    tab.write("mine, continued")
    assert kept(tab) == ["theirs"]


def test_full_storage_loses_nothing_without_a_question(tab: Page) -> None:
    tab.evaluate(FILL_STORAGE)
    tab.write("mine, and too long")
    assert "not stored" in tab.text("#own-notice")
    assert tab.evaluate(WARNS_ON_LEAVING)

    tab.evaluate(f"localStorage.setItem('{PREFIX}my_raft', 'them'), dispatchEvent(new Event('storage'))")
    answer(tab, False)
    drop(tab, "'dropped'")
    tab.wait("asked.some((text) => text.includes('will be lost'))")
    assert tab.evaluate(EDITOR) == "mine, and too long"

    tab.evaluate(FREE_STORAGE)
    tab.write("mine, with room")
    assert kept(tab) == ["them"]
    assert not tab.text("#own-notice")
    assert not tab.evaluate(WARNS_ON_LEAVING)


def test_dropped_or_opened_file_replaces_the_code(tab: Page) -> None:
    drop(tab, r"'\ufeff# año\r\nfirst\r\n'")
    tab.wait(f"{EDITOR}.then((text) => text !== 'mine')")
    assert tab.evaluate(EDITOR) == "# año\nfirst\n"

    chosen = transfer("'second'")
    tab.evaluate(
        f"Object.assign(document.querySelector('#file'), {{files: {chosen}.files}}).dispatchEvent(new Event('change'))"
    )
    tab.wait(f"{EDITOR}.then((text) => text === 'second')")
    assert kept(tab) == ["# año\nfirst\n", "mine"]


@pytest.mark.parametrize(
    ("contents", "message"),
    [
        (["new Uint8Array([0x61, 0xf1, 0x6f])"], "not UTF-8 text"),  # Latin-1
        (["new Uint16Array([0x61, 0x62])"], "not UTF-8 text"),
        (["'x'.repeat(200_001)"], "larger than 200 kB"),
        (["'first'", "'second'"], "several files"),
    ],
)
def test_unusable_file_changes_nothing(tab: Page, contents: list[str], message: str) -> None:
    drop(tab, *contents)
    tab.shows("#own-notice", message)
    assert tab.evaluate(EDITOR) == "mine"


def test_work_that_the_last_release_stored_loads(tab: Page) -> None:
    old_versions = [version["text"] for version in json.loads(RELEASED[f"{PREFIX}versions"])]
    tab.evaluate(f"localStorage.clear(), void Object.assign(localStorage, {json.dumps(RELEASED)})")
    with second_tab(tab) as upgraded:
        assert upgraded.evaluate(EDITOR) == RELEASED[f"{PREFIX}my_raft"]
        assert upgraded.text("#results .total").startswith("0 de ")
        assert upgraded.text("#results .outdated"), "the result does not say which code it belongs to"
        upgraded.restore(2)
        assert upgraded.evaluate(EDITOR) == old_versions[1]
        upgraded.click("[data-tab=course]")
        upgraded.shows("#course option:checked", "✓")
    grade_many(tab)
    assert set(old_versions) < set(kept(tab)), "any of them may be a backup"
