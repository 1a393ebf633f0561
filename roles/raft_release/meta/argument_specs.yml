---
argument_specs:
  main:
    short_description: Install the chart in an empty namespace and wait until every node is ready.
    description:
      - First removes the previous run's release, pods, volumes and keys, and the namespace if the lab created it.
      - Fails if the namespace exists without one of the lab's labels.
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
    short_description: Remove the previous run's release.
    options: *options
