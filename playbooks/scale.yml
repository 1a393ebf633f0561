---
# `-e lab_nodes=5` sets the number of nodes.
- name: Change the number of nodes
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab_environment | default({}) }}"
  tags: scale
  vars:  # only `-e` and import_playbook override this, because with a standing value, a forgotten option deletes nodes
    lab_nodes: "{{ undef('Choose the number of nodes with -e lab_nodes=5') }}"
  tasks:
    - name: Check the settings
      ansible.builtin.import_tasks: tasks/settings.yml
      vars:
        lab_step: scale

    - name: Select the platform
      ansible.builtin.import_tasks: tasks/platform.yml
      when: kube_context is not defined

    - name: Change the number of nodes
      ansible.builtin.import_role:
        name: ../../roles/operations
        tasks_from: scale
