"""The machine's own Chromium for tests of pages. Playwright drives it, and downloads no browser."""

import os
from collections.abc import Callable
from urllib.parse import urlsplit

from playwright.sync_api import Browser, BrowserContext, ConsoleMessage, Playwright, Request

from tests.conftest import browser_path


def launch_chromium(playwright: Playwright) -> Browser:
    return playwright.chromium.launch(
        executable_path=browser_path(),
        chromium_sandbox=os.geteuid() != 0,  # the sandbox needs another user
        ignore_default_args=["--hide-scrollbars"],  # they take space in a visitor's window too
    )


def watch(context: BrowserContext, is_own: Callable[[str], bool]) -> list[str]:
    """Return a list that collects exceptions, error messages, and requests for an address that fails `is_own`."""
    problems: list[str] = []

    def note_message(message: ConsoleMessage) -> None:
        if message.type in ("error", "warning"):
            problems.append(f"{message.text} ({urlsplit(message.location['url']).path})")

    def note_request(request: Request) -> None:
        if not is_own(request.url) and not request.url.startswith(("data:", "blob:")):
            problems.append(f"request for {request.url}")

    context.on("weberror", lambda thrown: problems.append(str(thrown.error)))
    context.on("console", note_message)
    context.on("request", note_request)
    return problems
