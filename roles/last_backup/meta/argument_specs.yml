---
argument_specs:
  main:
    short_description: Back up the data that a run is about to delete. A failure ends the run.
    description:
      - Nodes that a run without C(lab_converge) has started are marked as disposable, until a run converges them.
        This role backs up all others.
    options:
      last_backup_dir:
        type: path
        description: Directory for the backups.
      last_backup_source_dir:
        type: path
        description: Project directory.
      last_backup_local_dir:
        type: str
        description: Directory of the local nodes. Empty for releases on Kubernetes.
      last_backup_context:
        type: str
        description: Kubeconfig context.
      last_backup_namespace:
        type: str
        description: Namespace with the releases. Empty for all namespaces.
      last_backup_release:
        type: str
        description: Release name. Empty for all releases.
      last_backup_timeout_s:
        type: int
        description: How long to wait for a cluster that is starting, and then for its nodes, in seconds.
      last_backup_destroy_command:
        type: str
        description: Command that an error suggests for removing the lab.
