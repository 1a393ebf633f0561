---
kind_cluster_background: ["{{ ansible_playbook_python }}", "{{ role_path }}/files/background.py"]
kind_cluster_log: "{{ kind_cluster_build_dir }}/kind.log"
kind_cluster_kubectl: [kubectl, "--context=kind-{{ kind_cluster_name }}"]
kind_cluster_config_file: "{{ kind_cluster_build_dir }}/kind.yaml"
kind_cluster_own_namespaces: [default, kube-node-lease, kube-public, kube-system, local-path-storage]
kind_cluster_select_namespace:
  [kubectl, config, set-context, "kind-{{ kind_cluster_name }}", "--namespace={{ kind_cluster_namespace }}"]

# Docker's state of each node, as find.yml has read it
kind_cluster_nodes: "{{ dict(kind_cluster_older.stdout_lines | map('split')) }}"
kind_cluster_idle_nodes: "{{ kind_cluster_nodes.items() | rejectattr(1, 'eq', 'running') | map('first') }}"
