---
- name: Check the backup
  ansible.builtin.import_tasks: check_backup.yml

- name: Look for a release
  ansible.builtin.import_tasks: find.yml

- name: Say that the values and keys are not used
  ansible.builtin.debug:
    msg: >-
      The release {{ operations_release }} already exists, and keeps its values and keys. If it is left from a failed
      restore and needs other ones, first run `{{ operations_uninstall }}`.
  when: operations_set | length > 0 and (operations_values | length > 0 or operations_keys != "")
  vars:
    lab_show_at_once: true

- name: Install an empty release
  ansible.builtin.import_tasks: install_empty.yml
  when: operations_set | length == 0 and not ansible_check_mode

- name: Find the new release
  ansible.builtin.import_tasks: find.yml

- name: Restore the backup
  when: not ansible_check_mode
  block:
    - name: Wait until the nodes are running
      ansible.builtin.command:
        argv:
          - "{{ ansible_playbook_python }}"
          - -m
          - raftlab.evidence.wait
          - running
          - --context={{ operations_context }}
          - --namespace={{ operations_namespace }}
          - --release={{ operations_release }}
          - --timeout-s={{ operations_ready_timeout_s }}
      changed_when: false

    - name: Wait until the nodes respond
      ansible.builtin.command:
        argv: "{{ operations_exec + ['raftctl', 'status', '--json'] }}"
      register: operations_status
      until: operations_states | length >= operations_set.spec.replicas
      retries: "{{ (operations_ready_timeout_s | int) // 2 }}"
      delay: 2
      changed_when: false

    - name: Restore the data  # rejected if a node has data
      ansible.builtin.shell:
        cmd: >-
          {{ (operations_exec + ['raftctl', '--timeout-s=60', 'restore', '-']) | map('quote') | join(' ') }}
          < {{ operations_restored_file | quote }}
      changed_when: true

    - name: Wait until all nodes are ready
      ansible.builtin.command:
        argv: "{{ operations_kubectl + ['rollout', 'status', 'statefulset/' ~ operations_name] + operations_wait }}"
      changed_when: false
      vars:
        operations_wait: ["--timeout={{ operations_ready_timeout_s }}s"]

- name: Describe the change
  ansible.builtin.debug:
    msg: "Would restore {{ operations_backup }} in namespace {{ operations_namespace }}."
  changed_when: true
  when: ansible_check_mode
