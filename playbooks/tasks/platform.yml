---
- name: Find the lab  # included, because it sets lab_platform_checked
  ansible.builtin.include_role:
    name: ../../roles/lab_platform
  when:
    - lab_is_needed
    - not lab_is_found or lab_platform_checked | default(lab_platform_inputs) != lab_platform_inputs
