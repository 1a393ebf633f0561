---
argument_specs:
  main:
    short_description: Install the chart in an empty namespace and wait until every node is ready.
    description:
      - First removes the previous run's release, pods, volumes and keys, and the namespace if the lab created it.
      - With C(raft_release_converge), it keeps them, and upgrades the release unless C(raft_release_is_current).
      - Fails if the namespace exists without one of the lab's labels.
      - Sets C(raft_release_digest), which identifies what is deployed, and C(raft_release_is_new).
    options: &options
      raft_release_context:
        type: str
        description: Kubeconfig context.
      raft_release_namespace:
        type: str
        description: Release namespace.
      raft_release_name:
        type: str
        description: Name of the release and of the StatefulSet.
      raft_release_owner:
        type: str
        description: Value of the managed-by label if the lab created the namespace, or of used-by if it may use it.
      raft_release_checkout:
        type: str
        description: Project directory that owns the release, stored in the namespace's raft-zmq/checkout annotation.
      raft_release_chart:
        type: path
        description: Chart directory.
      raft_release_nodes:
        type: int
        description: Number of Raft nodes.
      raft_release_registry:
        type: str
        description: Registry of the images.
      raft_release_tag:
        type: str
        description: Tag of the images. If it is empty, the chart uses its version.
      raft_release_values:
        type: dict
        description: Additional chart values. The scenario role sets client.enabled.
      raft_release_conflicts:
        type: list
        elements: str
        description: One error for each of these values that contradicts a setting of the lab.
      raft_release_gets_client:
        type: bool
        description: Whether a later step enables the client, so that its values are checked too.
      raft_release_ready_timeout_s:
        type: int
        description: Timeout in seconds for the nodes to become ready.
      raft_release_dump_dir:
        type: str
        description: Directory for the logs and objects of nodes that do not become ready.
      raft_release_converge:
        type: bool
        description: Whether to upgrade an existing release and keep its data.
      raft_release_new_cluster:
        type: bool
        description: Whether this run has created the cluster and the namespace.
  check_owner:
    short_description: Check that the lab may use the namespace.
    description:
      - Sets the facts C(raft_release_exists), C(raft_release_marks) with the labels managed-by and used-by of the
        namespace, and C(raft_release_user) with the checkout that uses it.
    options: *options
  clear:
    short_description: Delete the release with its volumes and keys, and the namespace if the lab created it.
    options: *options
  check_values:
    short_description: Fail if the release could not be installed. Otherwise, set C(raft_release_checked).
  namespace:
    short_description: Create the namespace, or claim an existing one that the lab may use.
