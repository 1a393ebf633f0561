---
- name: Make a backup from the copy of the volumes
  when: operations_restored_file != operations_backup
  block:
    - name: Read the copy of the volumes
      ansible.builtin.command:
        argv: "{{ operations_convert + [operations_backup, operations_restored_file] }}"
      register: operations_converted
      changed_when: true
      vars:
        operations_convert: ["{{ ansible_playbook_python }}", -m, raftlab.last_backup.conversion]

    - name: Say which node's data is used
      ansible.builtin.debug:
        msg: "{{ operations_converted.stdout or 'Would make a backup from the copy.' }}"

- name: Check the backup
  ansible.builtin.command:
    argv: "{{ [ansible_playbook_python, '-m', 'raft_zmq.cli.ctl', 'backup', 'check', operations_backup] }}"
  changed_when: false
  check_mode: false
  when: operations_restored_file == operations_backup
