---
- name: Check the number of nodes
  ansible.builtin.assert:
    that: operations_nodes | string is match('^[1-9][0-9]?$')
    fail_msg: "lab_nodes: expected a whole number from 1 to 99, found '{{ operations_nodes }}'."
    quiet: true

- name: Find the release
  ansible.builtin.import_tasks: check_exists.yml

- name: Wait until all voters are ready  # recently started voters need a moment
  ansible.builtin.command:
    argv: "{{ operations_exec + ['raftctl', 'status', '--json'] }}"
  register: operations_status
  until: operations_healthy
  retries: "{{ (operations_healthy_timeout_s | int) // 2 }}"
  delay: 2
  changed_when: false
  failed_when: false
  check_mode: false

- name: Check that the cluster is healthy
  ansible.builtin.assert:
    that: operations_healthy
    fail_msg: >-
      The cluster is not healthy: {{ operations_missing | join(', ') ~ ' did not become ready' if operations_voters else
      'it has no leader' }} within {{ operations_healthy_timeout_s }} s. Nothing was changed. Repair it first: `{{
      operations_exec | reject('eq', '--stdin') | join(' ') }} raftctl status` suggests the next step.
    quiet: true

# The remaining tasks are safe to rerun after an interruption. `raftctl` rejects a change that would lose quorum.
- name: Change the number of nodes
  when: not ansible_check_mode
  vars:
    operations_wanted: "{{ range(operations_nodes | int) | map('regex_replace', '^', operations_name ~ '-') }}"
  block:
    - name: Remove the members
      ansible.builtin.command:
        argv: "{{ operations_exec + ['raftctl', '--timeout-s=60', 'members', 'remove'] + operations_surplus }}"
      register: operations_removed
      until: operations_removed.rc != 1  # the leader is busy with another change, or waiting for a node
      retries: 30
      delay: 2
      changed_when: true
      when: operations_surplus | length > 0
      vars:
        operations_members: "{{ operations_voters + operations_leader.learners }}"
        operations_surplus: "{{ operations_members | difference(operations_wanted) | sort }}"

    - name: Remove their pods
      ansible.builtin.command:
        argv: "{{ operations_scale }}"
      changed_when: true
      when: operations_nodes | int < operations_set.spec.replicas

    - name: List the volumes
      ansible.builtin.command:
        argv: "{{ operations_kubectl + ['get', 'pvc', '--selector=' ~ operations_labels, '--output=name'] }}"
      register: operations_volumes
      changed_when: false

    - name: Delete the volumes of removed nodes  # a node with its old data would not rejoin
      ansible.builtin.command:
        argv: "{{ operations_kubectl + ['delete', '--timeout=120s'] + operations_unused }}"
      changed_when: true
      when: operations_unused | length > 0
      vars:
        operations_used: >-
          {{ operations_wanted[: operations_set.spec.replicas]
             | map('regex_replace', '^', 'persistentvolumeclaim/data-') }}
        operations_unused: "{{ operations_volumes.stdout_lines | difference(operations_used) | sort }}"

    - name: Add pods  # they join the cluster automatically
      ansible.builtin.command:
        argv: "{{ operations_scale }}"
      changed_when: true
      when: operations_nodes | int > operations_set.spec.replicas

    - name: Wait until all nodes are voters
      ansible.builtin.command:
        argv: "{{ operations_exec + ['raftctl', 'status', '--json'] }}"
      register: operations_status
      until: operations_healthy and operations_voters | length == operations_nodes | int
      retries: "{{ (operations_ready_timeout_s | int) // 2 }}"
      delay: 2
      changed_when: false

- name: Describe the change
  ansible.builtin.debug:
    msg: "Would scale from {{ operations_set.spec.replicas }} to {{ operations_nodes }} nodes."
  changed_when: true
  when: ansible_check_mode and operations_nodes | int != operations_set.spec.replicas
