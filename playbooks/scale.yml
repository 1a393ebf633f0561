---
# `-e lab_nodes=5` sets the number of nodes.
- name: Change the number of nodes
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab_environment | default({}) }}"
  tags: scale
  vars:
    lab_step: scale
    # Only `-e` and import_playbook override this, because with a standing value, a forgotten option deletes nodes.
    lab_nodes: "{{ undef('Choose the number of nodes with -e lab_nodes=5') }}"
  tasks:
    - name: Select the target
      ansible.builtin.import_tasks: tasks/target.yml

    - name: Change the number of nodes
      ansible.builtin.import_role:
        name: ../../roles/operations
        tasks_from: scale
