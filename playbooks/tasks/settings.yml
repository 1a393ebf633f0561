---
# The user's ANSIBLE_INVENTORY, ANSIBLE_CONFIG or `-i` can replace the lab's inventory, which holds its settings.
- name: Load the lab's settings
  when: lab_roles is not defined
  tags: always
  block:
    - name: Find the project directory
      ansible.builtin.set_fact:
        lab_root: "{{ playbook_dir | dirname }}"

    - name: Read the settings
      ansible.builtin.include_vars:
        dir: "{{ lab_root }}/inventory/group_vars/lab"
        extensions: [yml]
        ignore_unknown_extensions: true
