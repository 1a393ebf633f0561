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

- name: Describe the change
  ansible.builtin.debug:
    msg: Would create the kind cluster {{ kind_cluster_name }}.
  changed_when: true
  when: ansible_check_mode
