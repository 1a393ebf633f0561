---
argument_specs:
  main:
    short_description: Create a kind cluster that uses the local registry.
    description:
      - Replaces or keeps a lab cluster with the same name. The role fails if the cluster has another owner.
    options: &options
      kind_cluster_name:
        type: str
        description: Name of the cluster. Its context is kind-NAME.
      kind_cluster_owner:
        type: str
        description: Value of the managed-by node label, which marks the lab's clusters.
      kind_cluster_workers:
        type: int
        description: Number of worker nodes. Without workers, pods run on the control plane.
      kind_cluster_ready_timeout_s:
        type: int
        description: Timeout in seconds for the nodes to become ready.
      kind_cluster_node_image:
        type: str
        description: Image of the nodes. If it is empty, kind selects one.
      kind_cluster_namespace:
        type: str
        description: Default namespace of the context.
      kind_cluster_network:
        type: str
        description: Container network of all kind clusters.
      kind_cluster_registry:
        type: str
        description: Name of the registry container.
      kind_cluster_registry_port:
        type: int
        description: Registry port in the image names.
      kind_cluster_build_dir:
        type: path
        description: Directory for kind's configuration.
      kind_cluster_destroy_command:
        type: str
        description: Command that an error suggests for removing the lab.
      kind_cluster_converge:
        type: bool
        description: Whether to keep an existing lab cluster.
  start:
    short_description: Start creating the cluster, and return. The main tasks wait for it.
    options: *options
  remove:
    short_description: Remove the cluster if it belongs to the lab.
    options: *options
  remove_network:
    short_description: Remove kind's network if no container uses it.
    options: *options
