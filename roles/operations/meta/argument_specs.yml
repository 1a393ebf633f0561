---
argument_specs:
  main:
    short_description: Operate a release of the chart on Kubernetes.
    description:
      - Use it with C(tasks_from), which is backup, restore, scale or upgrade.
    options:
      operations_context: &context
        type: str
        description: Kubeconfig context.
      operations_namespace: &namespace
        type: str
        description: Release namespace.
      operations_release: &release_name
        type: str
        description: Release name.
      operations_chart: &chart
        type: path
        description: Chart to use for upgrades and restores.
      operations_values: &values
        type: dict
        description: Values that the upgrade changes, or that the new release gets.
      operations_registry: &registry
        type: str
        description: Registry of a new release, unless its values name one. Empty for the chart's default.
      operations_unreachable_registry:
        type: str
        description: The chart's default registry, if an upgrade must not fall back to it.
      operations_nodes: &nodes
        type: raw
        description: Number of nodes after scaling, and of a restored cluster. The tasks check it.
      operations_backup: &backup
        type: path
        description: Backup file. A restore also accepts the lab's copy of a release's volumes (.volumes.tar.gz).
      operations_keys: &keys
        type: str
        choices: ["", new, saved]
        description: Keys of a restored release. Without a choice, a restore stops unless it knows which are safe.
      operations_command: &command
        type: str
        description: Command that repeats this run.
      operations_healthy_timeout_s: &healthy
        type: int
        description: Timeout in seconds for all voters to be ready before a change.
      operations_ready_timeout_s: &ready
        type: int
        description: Timeout in seconds for all nodes to become ready after a change.
  backup:
    short_description: Back up the data to a file on this machine.
    options: &release
      operations_context: *context
      operations_namespace: *namespace
      operations_release: *release_name
      operations_backup: *backup
  restore:
    short_description: Create a cluster from a backup. Installs the release if there is none.
    options:
      <<: *release
      operations_chart: *chart
      operations_values: *values
      operations_registry: *registry
      operations_nodes: *nodes
      operations_keys: *keys
      operations_command: *command
      operations_ready_timeout_s: *ready
  scale:
    short_description: Change the number of nodes in a healthy cluster. Deletes the data of removed nodes.
    options: &change
      operations_context: *context
      operations_namespace: *namespace
      operations_release: *release_name
      operations_nodes: *nodes
      operations_healthy_timeout_s: *healthy
      operations_ready_timeout_s: *ready
  upgrade:
    short_description: Upgrade the release with the chart and new values, one pod at a time.
    options:
      <<: *change
      operations_chart: *chart
      operations_values: *values
  check_backup:
    short_description: Fail unless C(operations_backup) can be restored. C(operations_restored_file) is the file to use.
