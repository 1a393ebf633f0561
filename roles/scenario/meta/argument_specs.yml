---
argument_specs:
  main:
    short_description: Run the fault scenario and then the client, and show their steps.
    description:
      - Sets the fact C(scenario_failure) to the error, or to an empty string.
    options:
      scenario_platform:
        type: str
        choices: [kind, kubernetes, local]
        description: Lab platform.
      scenario_context:
        type: str
        description: Kubeconfig context.
      scenario_namespace:
        type: str
        description: Release namespace.
      scenario_release:
        type: str
        description: Release name.
      scenario_chart:
        type: path
        description: Chart directory.
      scenario_local_dir:
        type: path
        description: Directory of the local nodes.
      scenario_source_dir:
        type: path
        description: Project directory.
      scenario_timeout_s:
        type: int
        description: Client timeout in seconds.
      scenario_lines_shown:
        type: int
        description: Maximum number of lines to show from the end of the client's log after a failure.
      scenario_fail_now:
        type: bool
        description: Whether the role fails if the client fails. If not, check C(scenario_failure) later.
      scenario_new_cluster:
        type: bool
        description: Whether this run has created the nodes. Only then does the role inject faults that could lose data.
  faults:
    short_description: The first half. It also sets C(scenario_goes_on), which says whether the client should run.
  client:
    short_description: The second half, which adds its error to C(scenario_failure).
