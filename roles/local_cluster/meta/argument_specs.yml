---
argument_specs:
  main:
    short_description: Start the nodes as local processes.
    description:
      - Deletes the previous run's data, after a backup. Sets C(local_cluster_is_new).
      - With C(local_cluster_converge), it keeps the data, and sets C(local_cluster_digest), which identifies the nodes.
        It restarts them unless C(local_cluster_is_current).
    options: &options
      local_cluster_dir:
        type: path
        description: Directory for the nodes' data and logs.
      local_cluster_nodes:
        type: int
        description: Number of Raft nodes.
      local_cluster_implementation:
        type: str
        description: Python file with your own Raft implementation, which the nodes run.
      local_cluster_log_level:
        type: str
        choices: [debug, info, warning, error]
        description: Log level of the nodes. At debug, they log keys and values.
      local_cluster_source_dir:
        type: path
        description: Project directory.
      local_cluster_backup:
        type: str
        description: Backup from which new nodes start.
      local_cluster_converge:
        type: bool
        description: Whether to keep the data, and to leave up-to-date nodes running.
  stop:
    short_description: Stop the nodes.
    options: *options
