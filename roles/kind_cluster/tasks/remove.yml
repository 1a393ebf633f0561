---
- name: Find the cluster
  ansible.builtin.import_tasks: find.yml

- name: Check whether kind is installed
  ansible.builtin.command:
    argv: [kind, version]
  register: kind_cluster_kind
  changed_when: false
  failed_when: false
  check_mode: false
  when: kind_cluster_nodes | length > 0

- name: Check that kind is available
  ansible.builtin.assert:
    that: kind_cluster_kind.rc == 0
    fail_msg: >-
      kind cluster {{ kind_cluster_name }}: removing it requires kind, which is not installed. Run
      `{{ lab_make }} tools`, then try again.
    quiet: true
  when: kind_cluster_nodes | length > 0

- name: Delete the cluster
  ansible.builtin.import_tasks: delete.yml
  when: kind_cluster_nodes | length > 0
