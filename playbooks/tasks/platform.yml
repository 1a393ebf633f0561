---
- name: Find the lab  # included, because it sets lab_platform_checked
  ansible.builtin.include_role:
    name: ../../roles/lab_platform
  when: lab_must_be_found
