---
- name: List the containers on kind's network  # including stopped ones, which may restart
  ansible.builtin.command:
    argv: [docker, ps, --all, --quiet, "--filter=network={{ kind_cluster_network }}"]
  register: kind_cluster_network_users
  changed_when: false
  check_mode: false

- name: Remove the unused network  # kind recreates it when necessary
  ansible.builtin.command:
    argv: [docker, network, rm, "{{ kind_cluster_network }}"]
  register: kind_cluster_network_removed
  changed_when: kind_cluster_network_removed.rc == 0
  failed_when: >-
    kind_cluster_network_removed.rc != 0
    and kind_cluster_network_removed.stderr is not search('(?i)no such network|not found')
  when: kind_cluster_network_users.stdout_lines | length == 0
