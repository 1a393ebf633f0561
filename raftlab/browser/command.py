"""The command `raftlab site`."""

import shlex
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import click

from raft_zmq.errors import SettingsError
from raftlab.browser.build import build, is_current
from raftlab.classroom.course_file import as_line, read_course

HOST = "127.0.0.1"


class _Handler(SimpleHTTPRequestHandler):
    """Serves files without logging each request."""

    def log_message(self, *_: object) -> None:
        """Print nothing."""


class _Server(ThreadingHTTPServer):
    """Serves several requests at the same time."""

    def handle_error(self, *_: object) -> None:
        """Print nothing, because browsers abort requests when the visitor leaves the page."""


@click.command("site")
@click.argument("folder", type=click.Path(path_type=Path, file_okay=False), default=Path("build/site"))
@click.option("--build-only", is_flag=True, help="Build the site without serving it.")
@click.option("--port", type=click.IntRange(0, 65535), default=8000, help="Port to listen on (0: any free port).")
@click.option(
    "--course",
    type=click.Path(path_type=Path, dir_okay=False),
    help="Course file that sets the lessons, weights and maximum grade (default: lessons 1 to 7).",
)
def site(folder: Path, build_only: bool, port: int, course: Path | None) -> None:
    """Serve the lab as a web page on this machine. Visitors run and write Raft in their browser.

    The site is built into FOLDER unless it is already up to date, and any static host can serve it from there. Building
    requires Node.js 26 or newer and downloads packages from the internet.
    """
    chosen = as_line(read_course(course)) if course else ""
    if not is_current(folder, chosen):
        click.echo(f"Building the site in {folder}. This takes about a minute.")
        build(folder, chosen)
    if build_only:
        click.echo(f"The site is in {folder}. Copy it to any static host, or serve it with:")
        click.echo(f"  raftlab site {shlex.quote(str(folder))}")
        return
    try:
        server = _Server((HOST, port), partial(_Handler, directory=str(folder)))
    except OSError as error:
        raise SettingsError(
            f"Cannot listen on port {port}: {error.strerror}. Choose another one with --port."
        ) from None
    click.echo(f"Serving the site at http://{HOST}:{server.server_port} until you press Ctrl-C.")
    with server:
        server.serve_forever()
