---
- name: Find the images
  ansible.builtin.include_role:
    name: ../../roles/images
    tasks_from: find
