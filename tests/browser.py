"""A headless Chromium for tests of pages, over the pipe of its DevTools protocol."""

import base64
import contextlib
import itertools
import os
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path
from types import TracebackType
from typing import Any

import msgspec

from tests.conftest import browser_path
from tests.waiting import wait_until

OPTIONS = ("--headless", "--disable-gpu", "--disable-dev-shm-usage", "--remote-debugging-pipe")
OF_ROOT = ("--no-sandbox",) if os.geteuid() == 0 else ()  # the sandbox needs another user
KEY_CODES = {"ArrowLeft": 37, "ArrowRight": 39, "ArrowDown": 40, "Enter": 13}


class Browser:
    """One page. `problems` are its exceptions, its error messages, and its requests for other resources."""

    def __init__(self, width: int = 1366, height: int = 1000, dark: bool = False, still: bool = False) -> None:
        self.problems: list[str] = []
        self._own_address = "file:///no/other/file"
        self._documents = 0  # whose elements exist, and whose scripts have started
        self._numbers = itertools.count(1)
        self._profile = tempfile.TemporaryDirectory(ignore_cleanup_errors=True)
        commands, self._commands = os.pipe()
        self._responses, responses = os.pipe()
        # The browser reads commands from descriptor 3 and writes responses to 4.
        script = f'exec "$@" 3<&{commands} 4>&{responses}'
        options = (*OPTIONS, *OF_ROOT, f"--user-data-dir={self._profile.name}", f"--window-size={width},{height}")
        self._process = subprocess.Popen(
            ["bash", "-c", script, "bash", browser_path(), *options, "about:blank"],
            pass_fds=(commands, responses),
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )
        os.close(commands)
        os.close(responses)
        self._buffer = b""
        self._session = ""
        scheme = {"name": "prefers-color-scheme", "value": "dark" if dark else "light"}
        self._media = [scheme, {"name": "prefers-reduced-motion", "value": "reduce" if still else ""}]
        wait_until(self._pages, "the first page of the browser")
        self.first_tab = self._attach(self._pages()[0]["targetId"])

    def __enter__(self) -> Browser:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        number = self._send("", "Browser.close")
        with contextlib.suppress(AssertionError):  # the browser may end before it has responded
            self._response(number)
        self._process.wait()
        os.close(self._commands)
        os.close(self._responses)
        self._profile.cleanup()

    def open_tab(self, **profile: str) -> str:
        """Open an empty tab, and use it from now on."""
        return self._attach(self._call_browser("Target.createTarget", url="about:blank", **profile)["targetId"])

    def use_tab(self, tab: str) -> None:
        self._session = tab
        self._call("Page.bringToFront")

    @contextlib.contextmanager
    def fresh_profile(self) -> Iterator[None]:
        """Meanwhile, use a tab that shares neither storage nor caches with any other."""
        before = self._session
        profile = self._call_browser("Target.createBrowserContext")
        self.open_tab(**profile)
        try:
            yield
        finally:
            self._call_browser("Target.disposeBrowserContext", **profile)
            self.use_tab(before)

    def open(self, path: Path, fragment: str = "") -> None:
        """Load the page and wait until its script has run."""
        self._call("Page.navigate", url=f"{path.resolve().as_uri()}{fragment}")
        ready = "new Promise(done => document.readyState === 'complete' ? done(true) : addEventListener('load', done))"
        self.evaluate(f"{ready}.then(() => true)")

    def visit(self, address: str) -> None:
        """Load a page from a server. Requests to its own folder are no problem."""
        self._own_address = address.rpartition("/")[0]
        self._call("Target.setAutoAttach", autoAttach=True, waitForDebuggerOnStart=True, flatten=True)
        self._call("Page.navigate", url=address)

    def visit_unwatched(self, address: str, script: str) -> None:
        """Load a page at its full speed: nothing records its requests. The script runs before those of the page."""
        self._call("Network.disable")
        self._call("Page.addScriptToEvaluateOnNewDocument", source=script)
        self._call("Page.navigate", url=address)

    def reload(self) -> None:
        """Load the page again, and wait for the new document. The earlier one still answers for a moment."""
        self._documents = 0
        self._call("Page.reload")
        while not self._documents:
            self._note(self._read())

    def evaluate(self, expression: str) -> Any:
        """Return the value of a JavaScript expression."""
        response = self._call("Runtime.evaluate", expression=expression, returnByValue=True, awaitPromise=True)
        assert "exceptionDetails" not in response, response["exceptionDetails"]
        return response["result"].get("value")

    def resize(self, width: int, height: int) -> None:
        """Change the size of the window; a narrow one is that of a phone."""
        is_phone = width < 600
        self._call(
            "Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=is_phone
        )

    def press(self, key: str) -> None:
        """Press and release a key."""
        code = KEY_CODES.get(key) or ord(key.upper())
        text = {"text": key} if len(key) == 1 else {}
        self._call("Input.dispatchKeyEvent", type="keyDown", key=key, windowsVirtualKeyCode=code, **text)
        self._call("Input.dispatchKeyEvent", type="keyUp", key=key, windowsVirtualKeyCode=code)

    def click(self, x: float, y: float, count: int = 1) -> None:
        """Click at a point of the window. The second half of a double click has the count 2."""
        for kind in ("mousePressed", "mouseReleased"):
            self._call("Input.dispatchMouseEvent", type=kind, x=x, y=y, button="left", clickCount=count)

    def picture(self) -> bytes:
        """The window as PNG."""
        return base64.b64decode(self._call("Page.captureScreenshot", format="png")["data"])

    def processor_s(self) -> float:
        """The processor time of the browser so far, with all its processes."""
        processes = self._call_browser("SystemInfo.getProcessInfo")["processInfo"]
        return float(sum(process["cpuTime"] for process in processes))

    def _attach(self, target: str) -> str:
        self._session = self._call_browser("Target.attachToTarget", targetId=target, flatten=True)["sessionId"]
        for domain in ("Runtime", "Log", "Network", "Page"):
            self._call(f"{domain}.enable")
        self._call("Emulation.setEmulatedMedia", features=self._media)
        return self._session

    def _call_browser(self, method: str, **parameters: Any) -> dict[str, Any]:
        return self._response(self._send("", method, **parameters))

    def _pages(self) -> list[dict[str, Any]]:
        return [target for target in self._call("Target.getTargets")["targetInfos"] if target["type"] == "page"]

    def _call(self, method: str, **parameters: Any) -> dict[str, Any]:
        return self._response(self._send(self._session, method, **parameters))

    def _response(self, number: int) -> dict[str, Any]:
        while (response := self._read()).get("id") != number:
            self._note(response)
        assert "error" not in response, response["error"]
        result: dict[str, Any] = response["result"]
        return result

    def _send(self, session: str, method: str, **parameters: Any) -> int:
        number = next(self._numbers)
        target = {"sessionId": session} if session else {}
        command = {"id": number, "method": method, "params": parameters, **target}
        os.write(self._commands, msgspec.json.encode(command) + b"\0")
        return number

    def _read(self) -> dict[str, Any]:
        while b"\0" not in self._buffer:
            data = os.read(self._responses, 1 << 16)
            assert data, "the browser ended"
            self._buffer += data
        message, _, self._buffer = self._buffer.partition(b"\0")
        decoded: dict[str, Any] = msgspec.json.decode(message)
        return decoded

    def _note(self, event: dict[str, Any]) -> None:
        parameters = event.get("params", {})
        match event.get("method"):
            case "Target.attachedToTarget":  # a worker, which waits until its requests are visible
                self._send(parameters["sessionId"], "Network.enable")
                self._send(parameters["sessionId"], "Runtime.runIfWaitingForDebugger")
            case "Page.domContentEventFired":
                self._documents += 1
            case "Runtime.exceptionThrown":
                self.problems.append(str(parameters["exceptionDetails"]))
            case "Runtime.consoleAPICalled" if parameters["type"] in ("error", "warning"):
                self.problems.append(str(parameters["args"]))
            case "Log.entryAdded":
                self.problems.append(parameters["entry"]["text"])
            case "Network.requestWillBeSent":
                address = parameters["request"]["url"]
                if not address.endswith("/report.html") and not address.startswith(
                    (self._own_address, "data:", "blob:")
                ):
                    self.problems.append(f"request for {address}")
