"""The `raftlab chart` command."""

import click

from raftlab.base.lab_files import LAB_FILES

FOLDER = LAB_FILES / "chart"


@click.command()
def chart() -> None:
    """Print the path of the Helm chart in this package.

    \b
    helm install raft "$(raftlab chart)" --set image.registry=REGISTRY

    REGISTRY must contain the images for this version. To push them, run `make publish` in a checkout, or in a
    directory from `raftlab init`.
    """
    click.echo(FOLDER)
