---
- name: Back up the data
  ansible.builtin.include_role:
    name: ../../roles/last_backup
  vars:
    last_backup_context: kind-{{ kind_cluster_name }}
    last_backup_kind_cluster: "{{ kind_cluster_name }}"

- name: List the Helm releases  # Helm stores each revision in a Secret
  ansible.builtin.command:
    argv:
      - kubectl
      - --context=kind-{{ kind_cluster_name }}
      - --request-timeout=2s
      - get
      - secrets
      - --all-namespaces
      - --selector=owner=helm
      - --output=jsonpath={range .items[*]}{.metadata.namespace}/{.metadata.labels.name} {end}
  register: kind_cluster_releases
  changed_when: false
  failed_when: false
  check_mode: false
  when: kind_cluster_idle_nodes | length == 0

- name: Report what will be deleted
  ansible.builtin.debug:
    msg: >-
      {{ 'Would delete' if ansible_check_mode else 'Deleting' }} the cluster {{ kind_cluster_name }} and all its data.
      Helm releases: {{ 'unknown, because the cluster is not responding' if kind_cluster_releases.rc | default(1) else
      kind_cluster_releases.stdout.split() | unique | join(', ') or 'none' }}.{{ kind_cluster_hint | default('') }}
  changed_when: ansible_check_mode
  vars:
    lab_show_at_once: true

- name: Remove the cluster
  ansible.builtin.command:
    argv: [kind, delete, cluster, --name, "{{ kind_cluster_name }}"]
  changed_when: true
