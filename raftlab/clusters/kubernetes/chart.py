"""The `raftlab chart` command."""

from pathlib import Path

import click

_INSTALLED = Path(__file__).parents[1] / "charts" / "raft"
FOLDER = _INSTALLED if _INSTALLED.exists() else Path(__file__).parents[3] / "chart"  # in a checkout


@click.command()
def chart() -> None:
    """Print the path of the Helm chart in this package.

    \b
    helm install raft "$(raftlab chart)" --set image.registry=REGISTRY

    REGISTRY must contain the images for this version. To push them, run `make publish` in a checkout, or in a
    directory from `raftlab init`.
    """
    click.echo(FOLDER)
