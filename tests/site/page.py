"""The web page of the lab in a real browser, for all tests of this folder."""

import base64
from collections.abc import Callable
from http.server import HTTPServer
from typing import Any

import msgspec

from raftlab.playground.plan import Plan
from raftlab.playground.recording import Playground
from tests.browser import Browser
from tests.waiting import wait_until

MAIN = "import('./main.js')"
EDITOR = f"{MAIN}.then(({{own}}) => own.editor.text())"
TIMEOUT_S = 300  # on an overloaded machine, Python alone takes more than a minute to start
IN_VIEW = """((element) => {
  const { left, width, top, bottom } = element.getBoundingClientRect();
  const found = [top + 3, bottom - 3].map((y) => document.elementFromPoint(left + width / 2, y));
  return width > 0 && found.every((each) => element.contains(each));
})(document.querySelector('%s'))"""
CENTER = """((element) => {
  element.scrollIntoView({ block: 'center' });
  const { left, top, width, height } = element.getBoundingClientRect();
  return [left + width / 2, top + height / 2];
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
    """The page in a browser."""

    def __init__(self, browser: Browser, server: HTTPServer) -> None:
        self.browser = browser
        self.server = server

    def evaluate(self, expression: str) -> Any:
        return self.browser.evaluate(expression)

    def wait(self, expression: str) -> None:
        self._wait_until(lambda: self.evaluate(expression), expression, "#now")

    def _wait_until(self, condition: Callable[[], object], what: str, selector: str) -> None:
        """A failure names the text of an element, and what the browser has reported."""
        try:
            wait_until(condition, what, TIMEOUT_S)
        except AssertionError as error:
            error.add_note(f"{selector}: {self.text(selector)!r}\nproblems: {self.browser.problems}")
            raise

    def wait_for_python(self) -> None:
        """Wait until the cluster reacts, and the page shows that."""
        self.wait(f"{MAIN}.then(({{simulation}}) => simulation.isLive)")
        self.wait("document.querySelector('#cluster').hidden || document.querySelector('#loading').hidden")

    def wait_until_kept(self) -> None:
        """Wait until the browser has all files, and uses them for this page."""
        self.wait("navigator.serviceWorker.controller?.state === 'activated'")

    def reload(self) -> None:
        self.browser.reload()
        self.wait("!!document.querySelector('[role=tab][aria-selected]')")

    def click(self, selector: str) -> None:
        """Click on an element as soon as the page offers it."""
        event = "new MouseEvent('click', {bubbles: true})"
        self.wait(f"document.querySelector('{selector}:not(:disabled)')?.dispatchEvent({event})")

    def double_click(self, selector: str) -> None:
        """Click twice with the mouse at the element's place, whatever is there after the first click."""
        self.wait(f"!!document.querySelector('{selector}:not(:disabled)')")
        x, y = self.evaluate(CENTER % selector)
        for count in (1, 2):
            self.browser.click(x, y, count)
            self.settle()

    def press(self, selector: str) -> None:
        """Press a button with the keyboard as soon as the page offers it."""
        self.wait(f"!!document.querySelector('{selector}:not(:disabled)')")
        self.evaluate(f"document.querySelector('{selector}').focus()")
        self.browser.press(" ")

    def choose(self, selector: str, value: str) -> None:
        """Choose an item of a list."""
        self.evaluate(f"document.querySelector('{selector}').value = '{value}'")
        self.evaluate(f"document.querySelector('{selector}').dispatchEvent(new Event('change'))")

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
        self._wait_until(lambda: text in self.text(selector), f"{selector} with {text!r}", selector)

    def is_in_view(self, selector: str) -> bool:
        """Whether nothing covers or cuts the upper and the lower edge of an element."""
        return bool(self.evaluate(IN_VIEW % selector))

    def python(self, method: str, *values: object) -> Any:
        """Call Python in the page."""
        arguments = msgspec.json.encode([method, *values]).decode()
        return self.evaluate(f"{MAIN}.then(({{simulation}}) => simulation.python.call(...{arguments}))")

    def open(self, plan: Plan, until_s: float) -> None:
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
        self.wait("!!document.querySelector('.cm-content')")
        text = msgspec.json.encode(source).decode()
        self.evaluate(f"{MAIN}.then(({{own}}) => own.editor.setText({text}))")

    def grade(self, source: str) -> str:
        """Write a Raft, and return what the page says about it."""
        self.evaluate("window.graded")  # one after the other
        self.write(source)
        self.evaluate(f"{MAIN}.then(({{own}}) => own.grade())")
        return self.text("#results")


def is_hint(problem: str) -> bool:
    """Whether the browser only remarks that a file has waited for some seconds, as it does on a busy machine."""
    return "was preloaded using link preload but not used within a few seconds" in problem


def native(plan: Plan, until_s: float) -> Playground:
    """The same run without a browser."""
    playground = Playground(plan)
    playground.advance(until_s)
    return playground
