---
- name: Start or restart the nodes
  when: not lab.deployment.is_up_to_date
  block:
    - name: Stop the nodes that are kept
      ansible.builtin.command:
        argv: "{{ lab.raftctl + ['local', 'down', '--dir=' ~ lab.local_dir] }}"
        removes: "{{ lab.local_dir }}/cluster.yaml"
      changed_when: false  # the next task reports the restart

    - name: Start the nodes and wait for a leader
      ansible.builtin.command:
        argv: "{{ lab.raftctl + local_cluster_arguments | select }}"
      changed_when: true
      vars:
        local_cluster_arguments:
          - local
          - up
          - --set=log_level={{ lab.deployment.log_level }}
          - --set=implementation=""  # kept nodes would run the previous Raft; --raft overrides this
          - --nodes={{ lab.nodes }}
          - --names={{ range(lab.nodes) | map('regex_replace', '^', 'raft-') | join(',') }}
          - --dir={{ lab.local_dir }}
          - --set=fault_injection=true
          - "{{ lab.raft and '--raft=' ~ lab.raft }}"
          - "{{ local_cluster_backup and '--restore=' ~ local_cluster_backup }}"

    - name: Store the hash of your own Raft  # the nodes' version does not cover it
      ansible.builtin.copy:
        content: "{{ lab.deployment.raft_hash }}"
        dest: "{{ lab.local_dir }}/own-raft"
        mode: "0644"
      changed_when: false
  rescue:
    - name: Report the error  # `raftctl local up` has stopped the nodes
      ansible.builtin.fail:
        msg: >-
          local nodes: expected {{ lab.nodes }} processes and a leader, found:
          {{ ansible_failed_result.stderr | default(ansible_failed_result.msg, true) | trim }}.
          Their logs are in {{ lab.local_dir }}.
