---
- name: List the releases to back up
  ansible.builtin.command:
    argv:
      - kubectl
      - get
      - statefulsets
      - --context={{ last_backup_context }}
      - "{{ '--namespace=' ~ last_backup_namespace if last_backup_namespace else '--all-namespaces' }}"
      - --request-timeout=10s
      - --selector={{ last_backup_labels | select | join(',') }}
      - --output=jsonpath={{ last_backup_each_release }}
  register: last_backup_listed
  changed_when: false
  failed_when: false
  check_mode: false
  when: last_backup_local_dir == ""

- name: Warn that the releases are unknown
  ansible.builtin.debug:
    msg: "Warning: no backup was saved, because the releases in {{ last_backup_context }} could not be listed."
  when: last_backup_listed.rc | default(0) != 0

- name: Back up each release, or the local nodes
  ansible.builtin.include_tasks: save.yml
  loop: "{{ ['local'] if last_backup_local_dir else last_backup_listed.stdout.split() | unique }}"
  loop_control:
    loop_var: last_backup_name
