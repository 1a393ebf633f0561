---
argument_specs:
  main:
    short_description: Check the collected logs and write the report.
    options:
      validate_dir:
        type: path
        description: Folder with the collected logs, and for verdict.json and report.html.
      validate_source_dir:
        type: path
        description: Project folder.
      validate_failure_before:
        type: str
        description: Error of an earlier step. It fails the run even if all checks pass.
      validate_path_command:
        type: str
        description: Command that puts the commands of the lab on PATH, for the next steps.
      validate_destroy_command:
        type: str
        description: Command that removes the lab, for the next steps.
      validate_context:
        type: str
        description: Context of the lab in the kubeconfig, for the next steps. Empty for local nodes.
      validate_namespace:
        type: str
        description: Namespace of the lab.
      validate_nodes_run:
        type: bool
        description: Whether local nodes are still running.
      validate_pass_file:
        type: path
        description: File that records which deployment has passed.
      validate_tested:
        type: str
        description: Digest of the deployment that this run has tested. If it is empty, no pass is recorded.
