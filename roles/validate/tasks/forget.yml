---
- name: Forget the pass of an earlier run
  ansible.builtin.file:
    path: "{{ validate_pass_file }}"
    state: absent
  changed_when: false  # the step that outdates the pass reports the change
