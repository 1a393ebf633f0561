---
argument_specs:
  main:
    short_description: Start the nodes as local processes.
    options: &options
      local_cluster_dir:
        type: path
        description: Folder for the data and the logs of the nodes.
      local_cluster_nodes:
        type: int
        description: Number of Raft nodes.
      local_cluster_implementation:
        type: str
        description: Python file with a Raft of your own, which the nodes run.
      local_cluster_source_dir:
        type: path
        description: Project folder.
      local_cluster_converge:
        type: bool
        description: Whether to keep the data, and running nodes that are up to date.
  stop:
    short_description: Stop the nodes.
    options: *options
