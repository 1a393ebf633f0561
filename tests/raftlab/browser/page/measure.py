"""Measure the start of the web page: python -m tests.raftlab.browser.page.measure [FOLDER …]

Each folder has a page that `raftlab site --build-only` has written, perhaps of another version. They take turns.
"""

import os
import statistics
import sys
import time
from pathlib import Path

from playwright.sync_api import Browser, Playwright, sync_playwright

from tests.raftlab.browser.page.server import Host, address_of, build_site, serve_site
from tests.support.browser import launch_chromium
from tests.support.network import own_network

VISITS = 5
QUIET_S = 0.03  # processor time of a browser that has started, within …
CHECK_S = 0.5
START_S_MAX = 5.0
# A visitor who cuts off the leader as soon as possible. It knows only the elements, which all versions have.
VISITOR = """window.times = new Promise((done, fail) => {
  const times = {};
  const steps = [
    ["first picture of a leader", ".server.leader"],
    ["first click on Cut off", "[data-action=cut]:enabled"],
    ["Python has cut off the leader", ".link.cut"],
  ];
  const look = () => {
    const found = document.querySelector(steps[0][1]);
    if (found) times[steps.shift()[0]] = performance.now() / 1000;
    if (!steps.length) return done(times);
    const notice = document.querySelector("#notice")?.textContent;
    if (notice?.includes("could not start")) return fail(new Error(notice));
    found?.dispatchEvent(new MouseEvent("click", { bubbles: true }));
    setTimeout(look, 10);
  };
  look();
})"""


class AllTypes(Host):
    """Earlier versions start only on a host that knows the types of their files."""

    def guess_type(self, path: object) -> str:
        known = {".mjs": "text/javascript", ".wasm": "application/wasm"}
        return known.get(Path(str(path)).suffix) or super().guess_type(path)


def processor_s(browser: Browser) -> float:
    """The processor time of the browser so far, with all its processes."""
    processes = browser.new_browser_cdp_session().send("SystemInfo.getProcessInfo")["processInfo"]
    return float(sum(process["cpuTime"] for process in processes))


def visit(playwright: Playwright, folder: Path) -> dict[str, float]:
    """The figures of one visit in a new browser."""
    with serve_site(folder, AllTypes) as server, launch_chromium(playwright) as browser:
        tab = browser.new_page(viewport={"width": 1366, "height": 768})
        before_s = -QUIET_S
        deadline_s = time.monotonic() + START_S_MAX
        while (now_s := processor_s(browser)) - before_s >= QUIET_S and time.monotonic() < deadline_s:
            before_s = now_s
            time.sleep(CHECK_S)
        tab.add_init_script(VISITOR)
        tab.goto(address_of(server), wait_until="commit")
        times: dict[str, float] = tab.evaluate("times")
        return {**times, "processor time of the browser": processor_s(browser) - now_s}


def main() -> None:
    """Print the median and the range of each figure."""
    folders = [Path(name) for name in sys.argv[1:]] or [build_site()]
    with own_network(), sync_playwright() as playwright:
        rounds = [[visit(playwright, folder) for folder in folders] for _ in range(VISITS)]
    print("| seconds |", " | ".join(folder.name for folder in folders), "|")
    for name in rounds[0][0]:
        columns = ([figures[name] for figures in visits] for visits in zip(*rounds, strict=True))
        cells = (f"{statistics.median(each):.2f} ({min(each):.2f} to {max(each):.2f})" for each in columns)
        print(f"| {name} |", " | ".join(cells), "|")
    print(f"load: {os.getloadavg()[0]:.1f} processes, on {os.cpu_count()} cores")


if __name__ == "__main__":
    main()
