---
- name: Check that the values agree with the lab's settings
  ansible.builtin.assert:
    that: raft_release_conflicts | length == 0
    fail_msg: "{{ raft_release_conflicts | join(' ') }}"
    quiet: true

- name: Say that the values set the number of nodes
  ansible.builtin.debug:
    msg: "lab_chart_values sets replicas to {{ raft_release_values.replicas }}, which overrides lab_nodes."
  when: raft_release_chart_values.replicas != raft_release_nodes

- name: Check the values with the chart, the nodes' own parser and the cluster
  ansible.builtin.command:
    argv:
      - "{{ ansible_playbook_python }}"
      - -m
      - raftlab.check_values
      - --context={{ raft_release_context }}
      - --namespace={{ raft_release_namespace }}
      - --release={{ raft_release_name }}
      - "{{ raft_release_chart }}"
    stdin: "{{ raft_release_chart_values | combine(raft_release_client, recursive=true) | to_json }}"
  register: raft_release_check
  changed_when: false
  failed_when: false
  check_mode: false
  vars:
    raft_release_client: {client: {enabled: "{{ raft_release_gets_client }}"}}

- name: Report the problem
  ansible.builtin.assert:
    that: raft_release_check.rc == 0 or (ansible_check_mode and 'is not on PATH' in raft_release_check.stderr)
    fail_msg: |-
      The release {{ raft_release_name }} cannot be installed with these settings.
      {{ raft_release_check.stderr }}
    quiet: true

- name: Say that the values are unchecked
  ansible.builtin.debug:
    msg: Would check the chart's values, once the tools are installed.
  when: raft_release_check.rc != 0

- name: Remember the values that were checked
  ansible.builtin.set_fact:
    raft_release_checked: "{{ raft_release_inputs }}"
