---
# Settings of the lab. Edit them here, or set one for a single run: `-e lab_nodes=5` or `make lab LAB_NODES=5`.
# Your own inventory and the `vars` of import_playbook override them too (playbooks/vars_plugins/lab_defaults.py).

# Platform: auto, kind, kubernetes or local. auto selects kind if Docker is running, and local otherwise.
lab_platform: auto

# false: every run starts with a new cluster and no data. true: keep both, and apply only what has changed.
lab_converge: false

# Names in the cluster
lab_cluster_name: raft-lab
lab_namespace: raft
lab_release: raft

# Size of the lab
lab_nodes: 3
lab_cluster_workers: 0

# Only for lab_platform=kubernetes: context in the kubeconfig, and a registry that the cluster can pull from
lab_kube_context: ""
lab_registry: ""

# First port to try for the registry of the kind cluster
lab_registry_port: 5001

# Base of both images, and its version of Python
lab_base_image: python:3.14-slim
lab_base_python: "3.14"

# Values for the chart, as in chart/values.yaml, or the path of a file with them
lab_chart_values: {}

# Python file or program with a Raft of your own, which the nodes run: `make lab RAFT=my_raft.py`
lab_raft: "{{ lookup('ansible.builtin.env', 'RAFT') }}"

# Description of a server that is not part of this project: `make lab SERVER=server.yaml`, or `-e server=server.yaml`
lab_server: "{{ server | default(lookup('ansible.builtin.env', 'SERVER')) }}"

# Folder in artifacts/ for the logs of a run
lab_run_id: "{{ now(utc=true, fmt='%Y%m%dT%H%M%SZ') }}"
