---
- name: Save the data
  tags: backup  # only for --skip-tags
  block:
    - name: Save a backup of each working cluster, and a copy of the other volumes
      ansible.builtin.command:
        argv:
          - "{{ ansible_playbook_python }}"
          - -m
          - raftlab.last_backup
          - --dir={{ last_backup_local_dir }}
          - --kind={{ last_backup_kind_cluster }}
          - --context={{ last_backup_context }}
          - --namespace={{ last_backup_namespace }}
          - --release={{ last_backup_release }}
          - --restore-command={{ last_backup_restore_command }} -e {{ last_backup_target }}
          - --timeout-s={{ last_backup_timeout_s }}
          - "{{ last_backup_dir | realpath }}/{{ now(utc=true, fmt='%Y%m%dT%H%M%SZ') }}"
        chdir: "{{ '.' | realpath }}"  # the user's directory, to which the printed path is relative
      register: last_backup_saved
      changed_when: last_backup_saved.stdout != ""
      failed_when: false
      vars:
        last_backup_target: "{{ 'lab_platform=local' if last_backup_local_dir else 'lab_namespace=restored' }}"

    - name: Say where the data is
      ansible.builtin.debug:
        msg: "{{ last_backup_saved.stdout or 'Would save the data in ' ~ last_backup_dir | relpath ~ '.' }}"
      when: ansible_check_mode or last_backup_saved.stdout != ""

    - name: Check that the data is saved
      ansible.builtin.assert:
        that: last_backup_saved.rc == 0
        fail_msg: |-
          The lab's data could not be saved.
          {{ last_backup_saved.stderr | default(last_backup_saved.msg, true) }}
          Nothing was deleted. To delete the data without a backup, repeat the command with `{{ last_backup_skip }}`.
        quiet: true
      vars:
        last_backup_skip: "{{ last_backup_skip_option }}{{ (ansible_skip_tags | list + ['backup']) | join(',') }}"
