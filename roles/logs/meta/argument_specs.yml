---
argument_specs:
  main:
    short_description: Collect the logs of all nodes and the client, and the state of the cluster.
    description:
      - Sets the fact C(logs_dir) to this run's directory.
    options:
      logs_platform:
        type: str
        choices: [kind, kubernetes, local]
        description: Lab platform.
      logs_context:
        type: str
        description: Kubeconfig context.
      logs_namespace:
        type: str
        description: Release namespace.
      logs_release:
        type: str
        description: Release name.
      logs_local_dir:
        type: path
        description: Directory of the local nodes.
      logs_artifacts_dir:
        type: path
        description: Directory with one subdirectory per run, and a C(latest) link to the most recent.
      logs_removed_dir:
        type: path
        description: Directory where the fault scenario and C(raftlab experiment run) save the lines that they read.
      logs_run_id:
        type: str
        description: Name of the directory for this run. The default is the current time in UTC.
      logs_repeat:
        type: str
        description: Command that repeats the whole run with new data. Empty if only the logs are collected.
      logs_chart_values:
        type: raw
        description: Values that this command needs. They are saved beside the run's directory, which users hand in.
      logs_request:
        type: dict
        description: The run's own C(command), and the C(raft) and the number of C(nodes) that the logs must show.
      logs_safety_tests:
        type: dict
        description: Result of this run's safety tests. Empty if they did not run.
      logs_run_client:
        type: bool
        description: Whether to run a client without faults first, and limit the verdict to its period.
  check:
    short_description: Fail if C(logs_run_id) is already in use.
  hide_latest:
    short_description: Hide the link C(latest), because a new run has begun.
  restore_latest:
    short_description: Restore that link, because the run had nothing to test.
