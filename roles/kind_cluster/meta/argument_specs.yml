---
argument_specs:
  main:
    short_description: Return with a running kind cluster that uses the local registry.
    description:
      - Runs C(start) and C(replace), unless this run already has, and waits for the cluster.
      - The result C(kind_cluster_plan) says what is left to do. It is C(create) for a missing or deleted cluster.
        For one of the lab, it is C(replace), or C(keep) with C(kind_cluster_converge).
      - Another owner's cluster fails the role. One in which Kubernetes has never started is always replaced.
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
      kind_cluster_must_be_ready:
        type: bool
        description: If false, the role does not wait for the readiness of a new cluster without workers.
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
        description: Registry port in the image names, as the pods see it. It is the same in every lab.
      kind_cluster_build_dir:
        type: path
        description: Directory for kind's configuration.
      kind_cluster_destroy_command:
        type: str
        description: Command that an error suggests for removing the lab.
      kind_cluster_converge:
        type: bool
        description: Whether to keep an existing lab cluster.
  find:
    short_description: Wait for any running kind, list the nodes, check the owner, and set C(kind_cluster_plan).
  start:
    short_description: Find the cluster, resume it or start creating one, and set C(kind_cluster_configured).
    options: *options
  replace:
    short_description: If C(start) has planned it, run C(last_backup), delete the cluster, and start creating another.
  remove:
    short_description: Save the data and delete the cluster, if it belongs to the lab.
    options: *options
  remove_network:
    short_description: Remove kind's network if no container uses it.
    options: *options
