---
kind_cluster_background: ["{{ ansible_playbook_python }}", "{{ role_path }}/files/background.py"]
kind_cluster_log: "{{ kind_cluster_build_dir }}/kind.log"
kind_cluster_kubectl: [kubectl, "--context=kind-{{ kind_cluster_name }}"]

# From the results of find.yml
kind_cluster_never_started: "{{ 'Could not find the file' in kind_cluster_admin.stderr }}"
kind_cluster_stopped: >-
  {{ kind_cluster_older.stdout_lines | reject('search', ' running$') | map('split') | map('first') }}
