---
- name: Check your server
  ansible.builtin.command:
    argv:
      - "{{ ansible_playbook_python }}"
      - -m
      - raftlab.experiments.commands.check_server
      - "{{ experiment_server | realpath }}"
      - --experiment={{ experiment_name }}
      - --build-for={{ experiment_build_for }}
  register: experiment_server_check
  changed_when: false
  failed_when: false
  check_mode: false

- name: Report the problem
  ansible.builtin.assert:
    that: experiment_server_check.rc == 0
    fail_msg: "{{ experiment_server_check.stderr }}"
    quiet: true
