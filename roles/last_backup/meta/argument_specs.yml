---
argument_specs:
  main:
    short_description: Back up the data that a run is about to delete. A failure ends the run.
    description:
      - On kind and locally, it copies the files that no backup covers. C(--skip-tags=backup) skips the role.
    options:
      last_backup_dir:
        type: path
        description: Directory for the backups.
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
      last_backup_kind_cluster:
        type: str
        description: Name of the kind cluster behind the context. If it is empty, no volume can be copied.
      last_backup_timeout_s:
        type: int
        description: Timeout in seconds for each request to the API server or the nodes.
      last_backup_restore_command:
        type: str
        description: Command that the role suggests for restoring a file.
      last_backup_skip_option:
        type: str
        description: Option with which the user's command skips tags, for an error to suggest.
