---
kind_cluster_background: ["{{ ansible_playbook_python }}", "{{ role_path }}/files/background.py"]
kind_cluster_log: "{{ kind_cluster_build_dir }}/kind.log"
kind_cluster_kubectl: [kubectl, "--context=kind-{{ kind_cluster_name }}"]
kind_cluster_config_file: "{{ kind_cluster_build_dir }}/kind.yaml"
kind_cluster_own_namespaces: [default, kube-node-lease, kube-public, kube-system, local-path-storage]

# From the results of find.yml
kind_cluster_exists: "{{ kind_cluster_older.stdout_lines | length > 0 }}"
kind_cluster_was_used: "{{ kind_cluster_exists and 'Could not find the file' not in kind_cluster_mark.stderr }}"
kind_cluster_stopped: >-
  {{ kind_cluster_older.stdout_lines | reject('search', ' running$') | map('split') | map('first') }}
