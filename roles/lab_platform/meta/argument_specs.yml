---
argument_specs:
  main:
    short_description: Select the lab's platform.
    description:
      - Checks the settings and this machine, and changes nothing.
      - Sets the facts C(lab_platform_used), C(lab_platform_cluster), C(lab_platform_has_cluster),
        C(lab_platform_context), C(lab_platform_port), C(lab_platform_registry), C(lab_platform_registry_inside) and
        C(lab_platform_architecture).
      - Every playbook starts with this role, so you can run each one on its own.
    options:
      lab_platform_asked:
        type: str
        description:
          - One of auto, kind, kubernetes and local. auto selects kind if Docker is running, and local otherwise.
          - The first task checks the value, so that the error can suggest a fix.
      lab_platform_kube_context:
        type: str
        description: Context in the kubeconfig. Required for the kubernetes platform.
      lab_platform_kube_registry:
        type: str
        description: Registry that the cluster can pull from, host:port or host/path. Required for kubernetes.
      lab_platform_checkout:
        type: str
        description: Project directory that owns the lab.
      lab_platform_cluster_name:
        type: str
        description: Name of the kind cluster. If it is taken, the role adds a number.
      lab_platform_nodes:
        type: raw
        description: Number of Raft nodes. The tasks check it, because `-e` passes a string.
      lab_platform_workers:
        type: raw
        description: Number of workers in the kind cluster. The tasks check it.
      lab_platform_run_id:
        type: str
        description: Name of the directory for a run's logs. The tasks check it.
      lab_platform_chart_values:
        type: raw
        description: Values for the chart. The tasks check them.
      lab_platform_raft:
        type: str
        description: File with your own Raft implementation. The tasks check that it exists.
      lab_platform_server:
        type: str
        description: File that describes a third-party server. The tasks check that it exists.
      lab_platform_registry_port:
        type: int
        description: First port to try for the registry. Other checkouts use the next ones.
      lab_platform_converge:
        type: raw
        description: Whether the run keeps the cluster and its data.
      lab_platform_inputs:
        type: list
        description: Settings that the role saves as C(lab_platform_checked). If they change, it must run again.
  check_running:
    short_description: Fail unless the kind cluster that C(main) has selected is running.
  name_abandoned:
    short_description: Print the labs that C(main) has seen, and whose checkout is gone.
