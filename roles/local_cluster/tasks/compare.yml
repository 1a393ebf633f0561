---
- name: Check that existing nodes can be kept
  ansible.builtin.assert:
    that: local_cluster_exists or (local_cluster_dir ~ '/client.yaml') is not exists
    fail_msg: >-
      The nodes cannot be kept, because {{ local_cluster_dir }}/cluster.yaml is missing. Restore that file, or stop any
      running nodes with `kill` and run without lab_converge, which saves their data and replaces them.
    quiet: true

- name: Read this checkout's version and the nodes' status
  ansible.builtin.command:
    argv: "{{ local_cluster_raftctl + item }}"
    chdir: "{{ local_cluster_source_dir }}"
  loop:
    - [--version]
    - ["--config={{ local_cluster_dir }}/client.yaml", --timeout-s=3, status, --json]
  register: local_cluster_read
  changed_when: false
  failed_when: false
  check_mode: false

- name: Decide whether the nodes are up to date
  ansible.builtin.set_fact:
    local_cluster_is_current: >-
      {{ local_cluster_running == [local_cluster_version.split() | last] * local_cluster_nodes
         and local_cluster_started_with == local_cluster_raft_hash
         and local_cluster_saved.settings.log_level | default('') == local_cluster_log_level }}
    local_cluster_digest: >-
      {{ [local_cluster_dir, local_cluster_nodes, local_cluster_version, local_cluster_raft_hash]
         | to_json | hash('sha256') }}
  vars:
    local_cluster_version: "{{ local_cluster_read.results[0].stdout }}"
    local_cluster_survey: "{{ local_cluster_read.results[1].stdout | default('[]', true) | from_json }}"
    local_cluster_running: "{{ local_cluster_survey | map(attribute='status') | select | map(attribute='version') }}"
    local_cluster_saved: "{{ lookup('ansible.builtin.file', local_cluster_dir ~ '/cluster.yaml') | from_yaml }}"
    local_cluster_started_with: >-
      {{ lookup('ansible.builtin.file', local_cluster_raft_file) if local_cluster_raft_file is exists else '' }}
