"""The dictionary `lab`, which is all that a role knows. Each path in it is absolute."""

from typing import Any, Literal, TypedDict

NamespaceNeeds = Literal["create", "claim", "nothing"]


class Tool(TypedDict):
    """A program that is missing, or has an unsuitable version."""

    name: str
    version: str
    at_least: str
    platform: str  # such as linux-amd64
    sha256: str


class Registry(TypedDict):
    """The container beside the kind cluster."""

    name: str
    port: str
    needs: Literal["create", "start", "nothing"]


class Build(TypedDict):
    """One `docker build`."""

    name: str
    tag: str
    stage: str


class Images(TypedDict):
    """The server's and the client's image."""

    tag: str  # the chart's value image.tag
    version: str  # the chart's default tag
    platform: str  # if it is not the engine's
    architecture: str
    base: str
    base_python: str
    libraries_hash: str
    needs_libraries: bool
    raft_dir: str
    raft_files: list[str]  # the user's Raft and its modules, if an image needs them
    builds: list[Build]  # none if all images exist
    pushes: list[Build]  # none if the registry has all images


class Cluster(TypedDict):
    """The lab's kind cluster."""

    name: str
    workers: int
    is_new: bool
    idle_nodes: dict[str, str]  # of a cluster that is kept: `docker start` or `docker unpause`, for each container


class Teardown(TypedDict):
    """What is deleted. The lab owns all of it."""

    saves: list[list[str]]  # the arguments of each `python -m raftlab.clusters.backups`
    skip_option: str  # with which the user deletes without saving
    announcements: list[str]
    kind_cluster: str
    release: bool
    namespace: bool
    local_nodes: bool


class Deployment(TypedDict, total=False):
    """The nodes: a release, or local processes."""

    is_up_to_date: bool
    chart_values: dict[str, Any]
    helm_options: list[str]  # such as those with which Helm 4 overrides changes by kubectl
    log_level: str  # of local nodes
    raft_hash: str


class StatefulSet(TypedDict):
    """The nodes of an existing release."""

    name: str
    replicas: int
    image: str
    raftctl: list[str]  # in one of its pods; kubectl selects one that is ready, if there is one


class Restore(TypedDict):
    """What a restore knows about a release that it installs."""

    written_values: dict[str, Any]  # the user's, including those that equal the chart's defaults
    changed_values: dict[str, Any]  # the user's without those, and the lab's image
    registry: str  # the lab's; empty if it has none there
    nodes: int
    has_named_size: bool  # whether lab_nodes was given for this run
    key_choice: str  # restore_keys
    command: str  # of this run
    uninstall_command: str


class Lab(TypedDict, total=False):
    """Every step gets the first three groups."""

    # For the role `decide`
    notes: list[str]
    refusal: str
    changes: list[str]  # what --check prints
    outdated_files: list[str]
    skipped: bool  # the step has nothing to do in this run
    memory: dict[str, Any]

    # Where the step acts
    platform: str  # kind, kubernetes or local; "" if the step needs no cluster
    context: str
    namespace: str
    release: str
    kubectl: list[str]  # with the context and the namespace
    helm: list[str]
    raftctl: list[str]  # on this machine
    nodes_selector: str  # the labels of the nodes' objects
    release_options: list[str]  # the context, the namespace and the release, for the programs in raftlab
    environment: dict[str, str]

    # Settings, folders, and commands to suggest
    nodes: int
    raft: str
    server: str
    owner: str  # the value of the lab's labels
    root: str
    users_dir: str  # to which printed paths are relative
    build_dir: str
    local_dir: str
    chart_dir: str
    tools_dir: str
    logs_dir: str
    latest_link: str
    activation_command: str
    destroy_command: str

    # For single steps
    tools: list[Tool]
    registry: Registry
    registries: list[str]  # to remove
    images: Images
    image_registry: str  # from this machine
    cluster: Cluster
    teardown: Teardown
    namespace_needs: NamespaceNeeds
    checkout: str  # the annotation with which a checkout claims a namespace
    deployment: Deployment
    valid_logs: str  # of an earlier run, if the nodes are unchanged and have passed; otherwise ""
    has_new_nodes: bool  # only those may lose their data in a fault
    defers_failure: bool  # to the verdict, which then shows the logs
    stops_nodes: bool  # the local ones, at the end of the step
    keeps_nodes: bool
    records: dict[str, str]  # the text of each file that the step writes
    earlier_failure: str
    experiment: str
    drill: str
    statefulset: StatefulSet | None
    backup: str  # the file
    volumes_copy: str  # from which the restore first makes that file, or ""
    restore: Restore
