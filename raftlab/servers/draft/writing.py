"""Write server.yaml, one setting after another."""

import shlex
from collections.abc import Sequence
from pathlib import Path

from raftlab.clusters.kubernetes.objects import Object, field_of, name_of
from raftlab.servers.draft.addresses import Port, add_addresses
from raftlab.servers.draft.files import list_files, relative, text_of
from raftlab.servers.draft.images import Builds, Recipe, is_unpublished
from raftlab.servers.draft.nodes import NodeObjects, containers_of, items_at, possible_nodes, selector_of
from raftlab.servers.draft.scripts import Command, is_script, read_script
from raftlab.servers.draft.text import Draft, scalar
from raftlab.servers.draft.ways_to_deploy import ManifestChoice, Manifests, NoManifestsError
from raftlab.servers.manifests.inspection import has_name, namespaces_of
from raftlab.servers.server_yaml import go_client_names
from raftlab.servers.server_yaml.server_format import Chart

PERSISTENT = ("persistentVolumeClaim", "hostPath", "nfs")
HTTP_CLIENT = """\
client:
  put: {method: PUT, url: "http://{node}/kv/{key}", body: "{value}"}
  get: {url: "http://{node}/kv/{key}"}    # for JSON, add the path of the value, such as read: data.value
  not_done: [421]    # status codes or strings that mean "not executed, try another node", as redirects do
# For another protocol, use a program in Python or Go instead. It reads one line and writes one line for each operation:
#   {"node":"10.244.0.7:8000","op":"put","key":"k1","value":"c1.7"}   {"ok":true}
#   {"node":"10.244.0.7:8000","op":"get","key":"k1"}                  {"ok":true,"value":"c1.7"}
# {"ok":false} means "definitely not executed, try another node". Any other output means that the outcome is unknown.
# client: python3 lab-client.py

# stale_reads: true    # if a read may return an old value by design"""


def describe_folder(folder: Path) -> Draft:
    """Draft a server.yaml from the folder's manifests, Dockerfiles and scripts.

    Raises NoManifestsError, and SettingsError for manifests that the lab cannot read or test.
    """
    root = folder.resolve()
    if root == Path.home().resolve() or (root / "raftlab" / "servers").is_dir():
        raise NoManifestsError("Your home directory and the lab's own directory are not searched for manifests.")

    files = list_files(root)
    scripts = {file: read_script(file) for file in files if is_script(file)}
    commands = [command for script in scripts.values() for command in script]
    choice = Manifests(root, files, scripts).choose()

    draft = Draft()
    _add_manifests(draft, choice, commands)
    _add_namespace(draft, choice.objects, choice.nodes)
    _add_pods(draft, choice)
    port = add_addresses(draft, choice.nodes, list(filter(has_name, choice.objects)))
    _add_storage(draft, choice.nodes)
    _add_images(draft, choice, Builds(root, files, commands), root)
    _add_client(draft, files, port)
    return draft


def _add_manifests(draft: Draft, choice: ManifestChoice, commands: Sequence[Command]) -> None:
    draft.add()
    for doubt in choice.doubts:
        draft.doubt(doubt)
    for found in choice.objects:
        if not has_name(found) and not field_of(found, "metadata", "generateName"):
            draft.warn(f"Add metadata.name to the {found['kind']} that has none, or Kubernetes rejects it.")

    chart = choice.entries[0]
    if not isinstance(chart, Chart):
        draft.assume(f"manifests: {choice.origin}.")
        _warn_about_kubectl(draft, commands)
        draft.add(f"manifests: [{', '.join(scalar(str(entry)) for entry in choice.entries)}]")
        return

    draft.assume(f"manifests: {choice.origin}, with its default values and the release name {chart.release}.")
    installs = [command for command in commands if command.runs("helm", "install", "upgrade")]
    for command in installs:
        is_this_chart = any(Path(word).name == choice.directory.name for word in command.words)
        if is_this_chart and command.options_besides("--install", "--wait", "--timeout", "--kube-context"):
            draft.doubt(f"Check `values`, `set` and `namespace`: a script runs `{shlex.join(command.words)}`.")
            break
    draft.add(f"manifests:\n  - chart: {scalar(chart.chart)}\n    release: {scalar(chart.release)}")
    draft.add("    # values: [values-kind.yaml]\n    # set: {replicaCount: 3}")


def _warn_about_kubectl(draft: Draft, commands: Sequence[Command]) -> None:
    known = ("-f", "--filename", "-k", "--kustomize", "--context")
    for command in commands:
        applies_files = command.runs("kubectl", "apply", "create") and set(command.values(*known[:4])) - {"-"}
        if applies_files and (unknown := command.options_besides(*known)):
            draft.doubt(f"The lab ignores {', '.join(unknown)} in `{shlex.join(command.words)}`.")
            return


def _add_namespace(draft: Draft, objects: Sequence[Object], nodes: NodeObjects) -> None:
    created = [name_of(found) for found in objects if found["kind"] == "Namespace"]
    if len(named := namespaces_of(objects)) > 1:
        draft.warn(f"Put all objects into one namespace: the manifests use {', '.join(named)}.")
    elif named and not namespaces_of(nodes.workloads):
        draft.doubt(f"Check `manifests`: the nodes name no namespace, so they run in {named[0]}, like other objects.")
    elif named:
        draft.assume(f"namespace: {named[0]}, as in the manifests.")
    elif created:
        draft.assume(f"namespace: {created[0]}, because the manifests create it.")
        draft.add(f"namespace: {scalar(created[0])}")
    else:
        draft.assume("namespace: default. If the nodes expect another one, add `namespace`.")


def _add_pods(draft: Draft, choice: ManifestChoice) -> None:
    nodes, *others = possible_nodes(choice.objects)
    selector = selector_of(nodes, choice.objects)

    draft.add()
    draft.assume(f"pods: the nodes are the pods of {_workloads(nodes)}.")
    if others:
        draft.doubt(f"Check `pods`: the nodes could also be the pods of {' or '.join(map(_workloads, others))}.")
    if nodes.problem:
        draft.warn(nodes.problem)
    if not selector:
        draft.warn("Add a common label to the nodes' pods, and put it in `pods`, such as app=raft.")
    draft.add(f"pods: {scalar(selector)}")


def _workloads(nodes: NodeObjects) -> str:
    kind = nodes.workloads[0]["kind"] + ("s" if len(nodes.workloads) > 1 else "")
    return f"the {kind} {', '.join(map(name_of, nodes.workloads))}"


def _add_storage(draft: Draft, nodes: NodeObjects) -> None:
    workload = nodes.workloads[0]
    volumes = items_at(workload, "spec", "template", "spec", "volumes")
    has_claims = field_of(workload, "spec", "volumeClaimTemplates")

    draft.add()
    if has_claims or any(kind in volume for volume in volumes for kind in PERSISTENT):
        draft.assume("Durability: the nodes have a persistent volume, so their data must survive all pods' deletion.")
        return
    draft.assume(
        "in_memory: the nodes have no persistent volume, so they may lose their data when all pods are deleted. The "
        "verdict then lists durability as not tested. If the data must survive, remove this setting."
    )
    draft.add("in_memory: true")


def _add_images(draft: Draft, choice: ManifestChoice, builds: Builds, root: Path) -> None:
    users: dict[str, list[Object]] = {}
    for container in (container for found in choice.objects for container in containers_of(found)):
        if isinstance(image := container.get("image"), str):
            users.setdefault(image, []).append(container)
    recipes = builds.recipes(users, choice.nodes.image, choice.directory)
    own = [image for image in users if image in recipes or is_unpublished(image, users[image])]

    draft.add()
    if pulled := [image for image in users if image not in own]:
        draft.assume(f"images: the cluster pulls {', '.join(pulled)} from a registry, because no Dockerfile matches.")
    if own:
        draft.add("images:")
    for image in own:
        if image in recipes:
            _add_recipe(draft, image, recipes[image], root)
            continue
        found = ", ".join(relative(each.path, root) for each in builds.dockerfiles) or "no Dockerfile"
        draft.warn(f"Add `directory` for {image}, or the lab takes it from your Docker. The folder has {found}.", "  ")
        draft.add(f"  {scalar(image)}: {{}}")


def _add_recipe(draft: Draft, image: str, recipe: Recipe, root: Path) -> None:
    dockerfile, directory = relative(recipe.dockerfile.path, root), relative(recipe.context, root)
    draft.assume(f"images: {image} is built from {dockerfile} in the context `{directory}`; {recipe.reason}.", "  ")
    for doubt in recipe.doubts:
        draft.doubt(doubt, "  ")
    for warning in recipe.warnings:
        draft.warn(warning, "  ")

    draft.add(f"  {scalar(image)}:")
    settings = {
        "directory": directory,
        "dockerfile": "" if recipe.dockerfile.path == recipe.context / "Dockerfile" else dockerfile,
        "target": recipe.target,
        "build": recipe.build,
    }
    for name, value in settings.items():
        if value:
            draft.add(f"    {name}: {scalar(value)}")
    if recipe.args:
        draft.add(
            f"    args: {{{', '.join(f'{scalar(name)}: {scalar(value)}' for name, value in recipe.args.items())}}}"
        )


def _add_client(draft: Draft, files: Sequence[Path], port: Port | None) -> None:
    sources = [text_of(file) for file in files if file.suffix == ".go" and file.name != "lab-client.go"]
    is_http = port and "http" in port.names
    draft.uses_go_rpc = not is_http and any('"net/rpc"' in text for text in sources)

    draft.add()
    if draft.uses_go_rpc:
        draft.assume(
            "client: the code imports Go's net/rpc, so the lab compiles lab-client.go. Its method and type names must "
            "match your server's."
        )
        if warning := go_client_names.warning(sources):
            draft.warn(warning)
        draft.add("client: ./lab-client")
        return
    draft.warn(
        "Edit `client`: its HTTP requests are only an example. The lab must be able to put and get a key. For another "
        "protocol, write a client program, as the comments below `client` describe."
    )
    draft.add(HTTP_CLIENT)
