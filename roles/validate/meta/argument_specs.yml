---
argument_specs:
  main:
    short_description: Check the collected logs, write the report, and record a pass. Fails unless all checks pass.
    options:
      validate_dir:
        type: path
        description: Directory with the collected logs, where verdict.json and report.html are written.
      validate_local_dir:
        type: path
        description: Directory of the local nodes.
      validate_failure_before:
        type: str
        description: Error from an earlier step. It fails the run even if all checks pass.
      validate_path_command:
        type: str
        description: Command that puts the lab's commands on PATH, shown in the next steps.
      validate_destroy_command:
        type: str
        description: Command that removes the lab, shown in the next steps.
      validate_platform:
        type: str
        description: Platform of this run. Empty if the run only checks logs, which may come from any platform.
      validate_release:
        type: str
        description: Helm release of the lab, for the next steps.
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
  judge:
    short_description: Only check the logs and write the report, with the full verdict.
  forget:
    short_description: Delete C(validate_pass_file).
