---
argument_specs:
  main:
    short_description: Run an experiment on the nodes of the lab, and check what Raft promises.
    description:
      - For the platform C(local), the experiment starts nodes of its own.
    options:
      experiment_name:
        type: str
        description: Name or file of the experiment, or C(all).
      experiment_server:
        type: str
        description: >-
          Description of a server that is not part of this project. If it is empty, the nodes of the lab are tested.
      experiment_registry:
        type: str
        description: Registry for the image of this server. If it is empty, C(raftlab) uses that of the lab on kind.
      experiment_time_limit:
        type: str
        description: Time after which the tests of a server begin no more experiments, such as C(90s) or C(20m).
      experiment_platform:
        type: str
        choices: [kind, kubernetes, local]
        description: Platform of the lab.
      experiment_context:
        type: str
        description: Context of the kubeconfig.
      experiment_namespace:
        type: str
        description: Namespace of the release.
      experiment_source_dir:
        type: path
        description: Project folder.
      experiment_path_command:
        type: str
        description: Command that puts the commands of the lab on PATH, for the next steps.
      experiment_destroy_command:
        type: str
        description: Command that removes the lab, for the next steps.
