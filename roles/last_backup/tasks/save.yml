---
- name: Save the backup
  ansible.builtin.command:
    argv: "{{ [ansible_playbook_python, '-m', 'raftlab.last_backup'] + last_backup_nodes + last_backup_options }}"
    chdir: "{{ last_backup_source_dir }}"
  register: last_backup_saved
  changed_when: true
  failed_when: false
  when: not ansible_check_mode
  vars:
    last_backup_options: ["--timeout-s={{ last_backup_timeout_s }}", "{{ last_backup_file | realpath }}"]
    last_backup_nodes: >-
      {{ ['--dir=' ~ last_backup_local_dir] if last_backup_local_dir else
         ['--context=' ~ last_backup_context, '--namespace=' ~ last_backup_name | dirname,
          '--release=' ~ last_backup_name | basename] }}

- name: Check that the backup exists
  ansible.builtin.assert:
    that: last_backup_saved.rc == 0
    fail_msg: |-
      No backup of {{ 'the local nodes' if last_backup_local_dir else last_backup_name }} could be saved.
      {{ last_backup_saved.stderr | default(last_backup_saved.msg, true) }}
      {{ last_backup_advice }}
    quiet: true
  when: not ansible_check_mode

- name: Say where the backup is
  ansible.builtin.debug:
    msg: >-
      {{ 'Would save a backup in ' ~ last_backup_file | relpath ~ '.' if ansible_check_mode
         else last_backup_saved.stdout }}
  changed_when: ansible_check_mode
