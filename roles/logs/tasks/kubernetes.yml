---
- name: Save each container's log and the cluster state  # with `kubectl logs`; evidence.json describes the files
  ansible.builtin.command:
    argv:
      - "{{ ansible_playbook_python }}"
      - -m
      - raftlab.evidence
      - --context={{ logs_context }}
      - --namespace={{ logs_namespace }}
      - --release={{ logs_release }}
      - --removed={{ logs_removed_dir }}
      - --run-client={{ logs_run_client | bool }}
      - "{{ logs_dir }}"
  register: logs_collected
  changed_when: true
  failed_when: false

- name: Check that the release could be read
  ansible.builtin.assert:
    that: logs_collected.rc == 0
    fail_msg: "{{ logs_collected.stderr | default(logs_collected.msg, true) | split | join(' ') }}"
    quiet: true

- name: List the logs that could not be read
  ansible.builtin.debug:
    msg: "{{ logs_collected.stdout }}"
  when: logs_collected.stdout != ""
