---
- name: Evaluate the environment once  # otherwise every later task compiles its templates again
  ansible.builtin.set_fact:
    lab_environment: "{{ lab_environment }}"
