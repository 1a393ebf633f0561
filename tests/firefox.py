"""A headless Firefox for tests of pages, over its own protocol Marionette."""

import os
import socket
import subprocess
import tempfile
from pathlib import Path
from types import TracebackType
from typing import Any

import msgspec

from tests.waiting import wait_until

PREFERENCES = {
    "marionette.port": 0,  # any free one
    "app.normandy.enabled": False,
    "app.update.enabled": False,
    "browser.safebrowsing.downloads.remote.enabled": False,
    "browser.shell.checkDefaultBrowser": False,
    "datareporting.policy.dataSubmissionEnabled": False,
    "datareporting.healthreport.uploadEnabled": False,
    "network.captive-portal-service.enabled": False,
    "network.connectivity-service.enabled": False,
    "toolkit.telemetry.enabled": False,
}


class Firefox:
    """One page."""

    def __init__(self, program: str) -> None:
        self._number = 0
        self._profile = tempfile.TemporaryDirectory(ignore_cleanup_errors=True)
        folder = Path(self._profile.name)
        lines = [f'user_pref("{name}", {msgspec.json.encode(value).decode()});' for name, value in PREFERENCES.items()]
        (folder / "user.js").write_text("\n".join(lines), encoding="utf-8")
        self._process = subprocess.Popen(
            [program, "--headless", "--marionette", "--no-remote", "--profile", str(folder), "about:blank"],
            env={**os.environ, "HOME": str(folder), "MOZ_CRASHREPORTER_DISABLE": "1"},
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )
        port = folder / "MarionetteActivePort"
        wait_until(lambda: port.exists() and port.read_text(encoding="utf-8"), "the port of Firefox")
        self._socket = socket.create_connection(("127.0.0.1", int(port.read_text(encoding="utf-8"))))
        self._file = self._socket.makefile("rb")
        self._read()  # its greeting
        self._call("WebDriver:NewSession", capabilities={"alwaysMatch": {"timeouts": {"script": 300_000}}})

    def __enter__(self) -> Firefox:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self._call("Marionette:Quit", flags=["eForceQuit"])
        self._process.wait()
        self._file.close()
        self._socket.close()
        self._profile.cleanup()

    def visit(self, address: str) -> None:
        """Load a page."""
        self._call("WebDriver:Navigate", url=address)

    def evaluate(self, expression: str) -> Any:
        """Return the value of a JavaScript expression."""
        script = f"const done = arguments[0]; Promise.resolve({expression}).then(done, (error) => done(String(error)))"
        return self._call("WebDriver:ExecuteAsyncScript", script=script, args=[], sandbox=None)["value"]

    def _call(self, method: str, **parameters: Any) -> Any:
        self._number += 1
        data = msgspec.json.encode([0, self._number, method, parameters])
        self._socket.sendall(b"%d:%s" % (len(data), data))
        _, _, error, result = self._read()
        assert error is None, f"{method}: {error}"
        return result

    def _read(self) -> Any:
        length = b""
        while (sign := self._file.read(1)) != b":":
            assert sign, "the browser ended"
            length += sign
        return msgspec.json.decode(self._file.read(int(length)))
