---
- name: Start creating the cluster
  ansible.builtin.command:
    argv: "{{ kind_cluster_background + ['start', kind_cluster_log] + kind_cluster_command | select }}"
  changed_when: true
  vars:
    kind_cluster_command:
      - kind
      - create
      - cluster
      - --name={{ kind_cluster_name }}  # KIND_CLUSTER_NAME would override the name in the file
      - --config={{ kind_cluster_config_file }}
      - "{{ '--image=' ~ kind_cluster_node_image if kind_cluster_node_image else '' }}"

- name: Note that kind outlives this run  # the `lab` callback plugin shows this after a failure or Ctrl-C
  ansible.builtin.set_fact:
    kind_cluster_in_background: >-
      The kind cluster {{ kind_cluster_name }} was started in the background, and keeps booting or running.
      `{{ kind_cluster_destroy_command }}` removes it.
  when: not ansible_check_mode

- name: Describe the change
  ansible.builtin.debug:
    msg: Would create the kind cluster {{ kind_cluster_name }}.
  changed_when: true
  when: ansible_check_mode
