"""Check a server file. The playbooks run this module with `python -m` before they delete the old cluster."""

from pathlib import Path

import click

from raft_zmq.client import command_line
from raftlab.experiments.plan import catalog
from raftlab.servers.own_deployment.folder_checks import read_deployment
from raftlab.servers.pods.image import LAB_REGISTRY_INSIDE, NAME, ImageRegistry, provide
from raftlab.servers.pods.kind_cluster import build_image
from raftlab.servers.server_yaml.reading import describes_pods, read_running, read_server


@click.command()
@click.argument("file", type=click.Path(path_type=Path))
@click.option("--build-for", "registry", default="", help="The lab's registry. With it, the images must also build.")
@click.option("--experiment", default="all", help="The experiment that will run.")
def check_server(file: Path, registry: str, experiment: str) -> None:
    """Fail if the server in FILE cannot be tested on Kubernetes."""
    if experiment != "all":
        catalog.read(catalog.find(experiment))

    if not describes_pods(file):
        server = read_server(file, runs_here=False)
        if registry:
            provide(server, file.parent, ImageRegistry(registry, LAB_REGISTRY_INSIDE))
    elif read_running(file).manifests:
        images = read_deployment(file).server.images
        if registry:
            for number, (name, image) in enumerate(images.items()):
                build_image(name, image, file.parent, f"{registry}/{NAME}:checked-{number}")


if __name__ == "__main__":
    command_line.run(check_server, "SERVER")
