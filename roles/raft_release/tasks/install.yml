---
- name: Select Helm's options
  ansible.builtin.import_tasks: ../../tools/tasks/helm_options.yml
  when: raft_release_converge

- name: Install the chart
  ansible.builtin.command:
    argv: "{{ raft_release_helm + ['upgrade', raft_release_name, raft_release_chart] + raft_release_options }}"
    stdin: "{{ raft_release_chart_values | to_json }}"
  changed_when: true
  vars:
    raft_release_options: >-
      {{ ['--install', '--values=-', '--labels=' ~ raft_release_label]
         + tools_helm_options.stdout | default('') | split }}
