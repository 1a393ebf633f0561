---
- name: Reject settings that would be ignored
  ansible.builtin.fail:
    msg: "{{ query('lab_ignored_settings') | join(' ') }}"
