"""The web page of the lab in a real browser, for all tests of this folder."""

import base64
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import HTTPServer
from typing import Any

import msgspec
from playwright.sync_api import Browser, Locator, expect
from playwright.sync_api import Page as Tab

from raftlab.browser.playground.plan import PlaygroundPlan
from raftlab.browser.playground.recording import Playground
from tests.support.browser import watch
from tests.support.waiting import wait_until

MAIN = "import('./main.js')"
EDITOR = f"{MAIN}.then(({{own}}) => own.editor.text())"
TIMEOUT_S = 300  # on an overloaded machine, Python alone takes more than a minute to start
WIDTH, HEIGHT = 1366, 640  # a small laptop
IN_VIEW = """((element) => {
  const { left, width, top, bottom } = element.getBoundingClientRect();
  const found = [top + 3, bottom - 3].map((y) => document.elementFromPoint(left + width / 2, y));
  return width > 0 && found.every((each) => element.contains(each));
})(document.querySelector('%s'))"""
# After two frames of the page, which pauses between them.
DRAWN = """(async () => {
  for (const pause of [100, 0]) await new Promise((done) => setTimeout(() => requestAnimationFrame(done), pause));
})()"""
# The page begins with the run when it gets the event, before this listener.
GO_TO_ADDRESS = """new Promise((done) => {
  history.replaceState(null, '', location.pathname);
  addEventListener('hashchange', () => done(true), { once: true });
  location.hash = '%s';
})"""


class Page:
    """The page in a tab. `problems` are its exceptions, its error messages, and its requests for other resources."""

    def __init__(self, tab: Tab, server: HTTPServer) -> None:
        self.tab = tab
        self.server = server
        self.problems: list[str] = []
        self.folder = ""

    def visit(self, address: str) -> None:
        """Start to load the page. Requests to its own folder are no problem."""
        self.folder = address.rpartition("/")[0]
        self.tab.goto(address, wait_until="commit")

    def evaluate(self, expression: str) -> Any:
        return self.tab.evaluate(expression)

    def wait(self, expression: str) -> None:
        """Wait until an expression is true. Playwright's `wait_for_function` would take any promise for true."""
        with self._naming_problems():
            wait_until(lambda: self.evaluate(expression), expression, TIMEOUT_S)

    @contextmanager
    def _naming_problems(self) -> Iterator[None]:
        try:
            yield
        except AssertionError as error:
            error.add_note(f"#now: {self.text('#now')!r}\nproblems: {self.problems}")
            raise

    def wait_for(self, selector: str) -> None:
        self.tab.locator(selector).first.wait_for(state="attached")

    def _offered(self, selector: str) -> Locator:
        return self.tab.locator(f"{selector}:not(:disabled)").first

    def resize(self, width: int, height: int) -> None:
        """Change the size of the window; a narrow one is that of a phone. `set_viewport_size` cannot switch that."""
        metrics = {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": width < 600}
        self.tab.context.new_cdp_session(self.tab).send("Emulation.setDeviceMetricsOverride", metrics)

    def wait_for_python(self) -> None:
        """Wait until the cluster reacts, and the page shows that."""
        self.wait(f"{MAIN}.then(({{simulation}}) => simulation.isLive)")
        self.wait("document.querySelector('#cluster').hidden || document.querySelector('#loading').hidden")

    def wait_until_kept(self) -> None:
        """Wait until the browser has all files, and uses them for this page."""
        self.wait("navigator.serviceWorker.controller?.state === 'activated'")

    def reload(self) -> None:
        self.tab.reload(wait_until="domcontentloaded")
        self.wait_for("[role=tab][aria-selected]")

    def click(self, selector: str) -> None:
        """Click on an element as soon as the page offers it."""
        self._offered(selector).dispatch_event("click")

    def double_click(self, selector: str) -> None:
        """Click twice with the mouse at the element's place, whatever is there after the first click."""
        self._offered(selector).hover(force=True)
        for count in (1, 2):
            self.tab.mouse.down(click_count=count)
            self.tab.mouse.up(click_count=count)
            self.settle()

    def press(self, selector: str) -> None:
        """Press a button with the keyboard as soon as the page offers it."""
        self._offered(selector).press("Space")

    def choose(self, selector: str, value: str) -> None:
        """Choose an item of a list."""
        self.tab.locator(selector).select_option(value, force=True)

    def restore(self, number: int) -> None:
        """Go back to an earlier version of the code. The newest is number 1."""
        self.choose("#versions", str(number))
        self.click("#restore")

    @contextmanager
    def declining(self) -> Iterator[None]:
        """Meanwhile, the visitor answers each question with no."""
        self.evaluate("void ([window.agree, window.confirm] = [confirm, () => false])")
        try:
            yield
        finally:
            self.evaluate("void (window.confirm = agree)")

    def inject(self, bug: str) -> None:
        """Start a run with this bug."""
        self.click(f"[data-bug={bug}][aria-pressed=false]")

    def remove_bug(self) -> None:
        """Start a run without one."""
        self.click("[data-bug][aria-pressed=true]")
        self.wait("document.querySelector('#violation').hidden")

    def text(self, selector: str) -> str:
        return str(self.evaluate(f"document.querySelector('{selector}')?.textContent ?? ''"))

    def shows(self, selector: str, text: str) -> None:
        """Wait for a text."""
        with self._naming_problems():
            expect(self.tab.locator(selector).first).to_contain_text(text, timeout=TIMEOUT_S * 1000)

    def is_in_view(self, selector: str) -> bool:
        """Whether nothing covers or cuts the upper and the lower edge of an element."""
        return bool(self.evaluate(IN_VIEW % selector))

    def python(self, method: str, *values: object) -> Any:
        """Call Python in the page."""
        arguments = msgspec.json.encode([method, *values]).decode()
        return self.evaluate(f"{MAIN}.then(({{simulation}}) => simulation.python.call(...{arguments}))")

    def open(self, plan: PlaygroundPlan, until_s: float) -> None:
        """Open the link to a run."""
        run = base64.urlsafe_b64encode(msgspec.json.encode({**msgspec.to_builtins(plan), "until_s": until_s}))
        self.follow(f"run={run.decode().rstrip('=')}")
        assert self.python("digest") == native(plan, until_s).digest()

    def follow(self, fragment: str) -> None:
        """Follow a link within the page, and wait until it shows the result."""
        self.evaluate(GO_TO_ADDRESS % fragment)
        self.settle()

    def settle(self) -> None:
        """Wait until Python has done what it was asked for, and that is drawn."""
        self.wait(f"{MAIN}.then(({{simulation}}) => !simulation.calls)")
        self.evaluate(DRAWN)

    def use_language(self, language: str) -> None:
        self.choose("#language", language)
        self.wait(f"document.documentElement.lang === '{language}'")
        self.settle()

    def go_to(self, at_s: float) -> None:
        """Simulate until this time, and look at it."""
        self.evaluate(f"{MAIN}.then(({{simulation}}) => simulation.call('advance', {at_s})).then(() => true)")
        slider = "document.querySelector('#time')"
        self.evaluate(f"Object.assign({slider}, {{max: {at_s}, value: {at_s}}}).dispatchEvent(new Event('input'))")
        self.settle()

    def write(self, source: str) -> None:
        """Write a Raft."""
        self.click("[data-tab=own]")
        self.wait_for(".cm-content")
        text = msgspec.json.encode(source).decode()
        self.evaluate(f"{MAIN}.then(({{own}}) => own.editor.setText({text}))")

    def grade(self, source: str) -> str:
        """Write a Raft, and return what the page says about it."""
        self.evaluate("window.graded")  # one after the other
        self.write(source)
        self.evaluate(f"{MAIN}.then(({{own}}) => own.grade())")
        return self.text("#results")


@contextmanager
def new_visitor(browser: Browser, server: HTTPServer, height: int = 1000, *, still: bool = True) -> Iterator[Page]:
    """An empty tab that shares neither storage nor caches with any other. A `still` page shows no movement."""
    motion = "reduce" if still else "no-preference"
    with browser.new_context(viewport={"width": WIDTH, "height": height}, reduced_motion=motion) as context:
        context.set_default_timeout(TIMEOUT_S * 1000)
        context.on("dialog", lambda question: question.accept())
        page = Page(context.new_page(), server)
        page.problems = watch(context, lambda address: address.startswith(page.folder))
        yield page


def is_hint(problem: str) -> bool:
    """Whether the browser only remarks that a file has waited for some seconds, as it does on a busy machine."""
    return "was preloaded using link preload but not used within a few seconds" in problem


def native(plan: PlaygroundPlan, until_s: float) -> Playground:
    """The same run without a browser."""
    playground = Playground(plan)
    playground.advance(until_s)
    return playground
