---
- name: Discard the previous run's pass
  ansible.builtin.file:
    path: "{{ validate_pass_file }}"
    state: absent
  changed_when: false  # the step that invalidates the pass reports the change
  when: validate_pass_file is exists
