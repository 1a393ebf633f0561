---
- name: Say where the playbook acts
  ansible.builtin.debug:
    msg: "Target: {{ lab_description }}"
  vars:
    lab_show_at_once: true

- name: Remember the target
  ansible.builtin.set_fact:
    lab_announced: "{{ lab_description }}"
