---
- name: Stop the previous run's nodes
  ansible.builtin.import_tasks: stop.yml

- name: Delete the previous run's data
  ansible.builtin.file:
    path: "{{ local_cluster_dir }}"
    state: absent
  when: not local_cluster_converge and local_cluster_dir is exists

- name: Record whether the nodes start without data
  ansible.builtin.set_fact:
    local_cluster_is_new: "{{ not local_cluster_exists }}"

- name: Start the nodes
  block:
    - name: Start the nodes and wait for a leader
      ansible.builtin.command:
        argv: "{{ local_cluster_raftctl + local_cluster_arguments | select }}"
        chdir: "{{ local_cluster_source_dir }}"
      changed_when: true
      vars:
        local_cluster_arguments:
          - local
          - up
          - --set=log_level={{ local_cluster_log_level }}
          - --set=implementation=""  # kept nodes would run the previous Raft; --raft overrides this
          - --nodes={{ local_cluster_nodes }}
          - --names={{ range(local_cluster_nodes) | map('regex_replace', '^', 'raft-') | join(',') }}
          - --dir={{ local_cluster_dir }}
          - --set=fault_injection=true
          - "{{ '--raft=' ~ (local_cluster_implementation | realpath) if local_cluster_implementation else '' }}"
          - "{{ '--restore=' ~ local_cluster_backup if local_cluster_backup else '' }}"
  rescue:
    - name: Report the error  # `raftctl local up` has stopped the nodes
      ansible.builtin.fail:
        msg: >-
          local nodes: expected {{ local_cluster_nodes }} processes and a leader, found:
          {{ ansible_failed_result.stderr | default(ansible_failed_result.msg, true) | trim }}.
          Their logs are in {{ local_cluster_dir }}.

- name: Store the hash of your own Raft
  ansible.builtin.copy:
    content: "{{ local_cluster_raft_hash }}"
    dest: "{{ local_cluster_raft_file }}"
    mode: "0644"
  when: local_cluster_implementation != "" or local_cluster_raft_file is exists
