---
- name: Set the time until which a starting cluster may not respond
  ansible.builtin.set_fact:
    last_backup_deadline_s: "{{ now().timestamp() + (0 if ansible_check_mode else last_backup_timeout_s | int) }}"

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
  until: last_backup_listed.rc == 0 or now().timestamp() > last_backup_deadline_s
  retries: "{{ last_backup_timeout_s }}"
  delay: 2
  changed_when: false
  failed_when: false
  check_mode: false
  when: last_backup_local_dir == ""

- name: Check that the releases are known
  ansible.builtin.assert:
    that: last_backup_listed.rc == 0
    fail_msg: |-
      {{ last_backup_context }} does not respond, and it may have data that needs a backup.
      {{ last_backup_listed.stderr_lines | default([]) | reject('search', 'current server API group list') | join(' ')
         or last_backup_listed.msg }}
      {{ last_backup_advice }}
    quiet: true
  when: last_backup_local_dir == "" and not ansible_check_mode

- name: Describe the change
  ansible.builtin.debug:
    msg: Would wait for {{ last_backup_context }}, and save a backup of each release that needs one.
  changed_when: true
  when: last_backup_listed.rc | default(0) != 0

- name: Back up each release, or the local nodes
  ansible.builtin.include_tasks: save.yml
  loop: "{{ ['local'] if last_backup_local_dir else last_backup_listed.stdout.split() | unique }}"
  loop_control:
    loop_var: last_backup_name
