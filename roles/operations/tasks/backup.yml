---
- name: Save a backup
  ansible.builtin.import_tasks: save_backup.yml

- name: Show the result
  ansible.builtin.debug:
    msg: "{{ operations_checked.stdout | regex_replace('[.][A-Za-z0-9]{6} can be ', ' can be ') }}"
  when: not ansible_check_mode

- name: Describe the change
  ansible.builtin.debug:
    msg: "Would back up the data to {{ operations_backup }}."
  changed_when: true
  when: ansible_check_mode
