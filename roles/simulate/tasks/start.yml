---
- name: Start the safety tests
  ansible.builtin.command:
    argv: "{{ simulate_background + simulate_arguments | select }}"
    chdir: "{{ simulate_source_dir }}"
  register: simulate_started
  changed_when: false
  vars:
    simulate_arguments:
      - start
      - "{{ simulate_output_file }}"
      - "{{ lookup('playbook_pid') }}"
      - "{{ ansible_playbook_python }}"
      - -m
      - raftlab
      - safety
      - --json
      - "{{ simulate_raft | realpath if simulate_raft else '' }}"
