---
argument_specs:
  main:
    short_description: Run an experiment on the lab's nodes, and check Raft's guarantees.
    description:
      - On the C(local) platform, the experiment starts its own nodes.
    options:
      experiment_name:
        type: str
        description: Name or file of the experiment, or C(all).
      experiment_server:
        type: str
        description: >-
          File that describes a third-party server to test. If it is empty, the lab's own nodes are tested.
      experiment_registry:
        type: str
        description: Registry for that server's image. If it is empty, C(raftlab) uses the lab's kind registry.
      experiment_build_for:
        type: str
        description: Registry for which C(check) also builds that server's images. If it is empty, it builds none.
      experiment_time_limit:
        type: str
        description: Time after which a server's test run starts no more experiments, such as C(90s) or C(20m).
      experiment_platform:
        type: str
        choices: [kind, kubernetes, local]
        description: Lab platform.
      experiment_context:
        type: str
        description: Kubeconfig context.
      experiment_namespace:
        type: str
        description: Release namespace.
      experiment_release_name:
        type: str
        description: Name of the release. If it is empty, the namespace must have only one.
      experiment_source_dir:
        type: path
        description: Project directory.
      experiment_path_command:
        type: str
        description: Command that puts the lab's commands on PATH, shown in the next steps.
      experiment_destroy_command:
        type: str
        description: Command that removes the lab, shown in the next steps.
  check:
    short_description: Fail if C(experiment_server) could not be tested. Starts nothing.
