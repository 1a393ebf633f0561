---
- name: Name the backup  # once, because its name has the current time
  ansible.builtin.set_fact:
    last_backup_file: >-
      {{ last_backup_dir }}/{{ now(utc=true, fmt='%Y%m%dT%H%M%SZ') }}-{{ last_backup_name | replace('/', '.') }}.backup

- name: Save the backup, or warn
  when: not ansible_check_mode
  block:
    - name: Create the directory
      ansible.builtin.file:
        path: "{{ last_backup_dir }}"
        state: directory
        mode: "0755"
      when: last_backup_dir is not directory

    - name: Back up the local nodes  # they may have stopped, for example at a reboot
      ansible.builtin.command:
        argv: "{{ last_backup_raftctl + item }}"
        chdir: "{{ last_backup_source_dir }}"
      loop:
        - [local, up, "--dir={{ last_backup_local_dir }}"]
        - ["--config={{ last_backup_local_dir }}/client.yaml", backup, "{{ last_backup_file }}"]
      changed_when: true
      when: last_backup_local_dir != ""

    - name: Back up the release
      ansible.builtin.include_role:
        name: ../../roles/operations
        tasks_from: save_backup
      vars:
        operations_context: "{{ last_backup_context }}"
        operations_namespace: "{{ last_backup_name | dirname }}"
        operations_release: "{{ last_backup_name | basename }}"
        operations_backup: "{{ last_backup_file }}"
      when: last_backup_local_dir == ""

    - name: Say where the backup is
      ansible.builtin.debug:
        msg: Saved a backup in {{ last_backup_file | relpath }}.
  rescue:
    - name: Warn that there is no backup
      ansible.builtin.debug:
        msg: >-
          Warning: no backup of {{ last_backup_name if last_backup_local_dir == '' else 'the local nodes' }} was saved.
          {{ last_backup_error.stderr | default(last_backup_error.msg, true) | split | join(' ') }}
      vars:
        last_backup_error: "{{ (ansible_failed_result.results | default([ansible_failed_result])) | last }}"

- name: Describe the change
  ansible.builtin.debug:
    msg: Would save a backup in {{ last_backup_file | relpath }}.
  changed_when: true
  when: ansible_check_mode
