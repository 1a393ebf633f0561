"""The command `raftlab site`."""

from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import click

from raft_zmq.errors import SettingsError
from raftlab.learning.classroom.course_file import as_line, read_course
from raftlab.site.build import build, is_current

HOST = "127.0.0.1"


class _Handler(SimpleHTTPRequestHandler):
    """Serves files without a line for each request."""

    def log_message(self, *_: object) -> None:
        """Print nothing."""


class _Server(ThreadingHTTPServer):
    """Serves several requests at the same time."""

    def handle_error(self, *_: object) -> None:
        """Print nothing: a browser ends requests when its visitor leaves the page."""


@click.command("site")
@click.argument("folder", type=click.Path(path_type=Path, file_okay=False), default=Path("build/site"))
@click.option("--build-only", is_flag=True, help="Write the files, and do not serve them.")
@click.option("--port", type=click.IntRange(0, 65535), default=8000, help="Port to listen on (0: any free port).")
@click.option(
    "--course",
    type=click.Path(path_type=Path, dir_okay=False),
    help="Course file with the lessons, weights and maximum mark of the page (default: lessons 1 to 7).",
)
def site(folder: Path, build_only: bool, port: int, course: Path | None) -> None:
    """Serve the lab as a web page on this machine. Visitors run and write Raft in their browser.

    FOLDER gets the files of the page, if it does not have those of this version. Any static host can serve them. This
    needs Node.js 20 or newer, and packages from the internet.
    """
    chosen = as_line(read_course(course)) if course else ""
    if not is_current(folder, chosen):
        click.echo(f"Writing the page to {folder}. This takes about a minute.")
        build(folder, chosen)
    if build_only:
        click.echo(f"The page is in {folder}. Copy the folder to any static host, or serve it: raftlab site {folder}")
        return
    try:
        server = _Server((HOST, port), partial(_Handler, directory=str(folder)))
    except OSError as error:
        raise SettingsError(f"Cannot use port {port}: {error.strerror}. Choose another one with --port.") from None
    click.echo(f"The page is at http://{HOST}:{server.server_port} until you press Ctrl-C.")
    with server:
        server.serve_forever()
