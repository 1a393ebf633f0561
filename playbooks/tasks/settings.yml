---
# The user's ANSIBLE_INVENTORY, ANSIBLE_CONFIG or `-i` can replace the inventory of the lab, which has its settings.
- name: Load the settings of the lab
  when: lab_roles is not defined
  tags: always
  block:
    - name: Find the project folder
      ansible.builtin.set_fact:
        lab_root: "{{ playbook_dir | dirname }}"

    - name: Read the settings
      ansible.builtin.include_vars:
        dir: "{{ lab_root }}/inventory/group_vars/lab"
        extensions: [yml]
        ignore_unknown_extensions: true
