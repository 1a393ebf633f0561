"""The option that names the encoding of a teacher's tables."""

import click


def _checked(_context: click.Context, _option: click.Parameter, name: str) -> str:
    try:
        "".encode(name or "utf-8")
    except LookupError:
        raise click.BadParameter(f"expected an encoding such as cp1252, mac_roman or utf-16, found {name!r}.") from None
    return name


encoding_option = click.option(
    "--encoding",
    metavar="NAME",
    default="",
    show_default=False,
    callback=_checked,
    help="Encoding of the CSV files that are not UTF-8, such as cp1252, mac_roman or utf-16.",
)
