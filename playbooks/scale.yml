---
# `-e lab_nodes=5` sets the number of nodes.
- name: Change the number of nodes
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab_environment | default({}) }}"
  tags: scale
  tasks:
    - name: Load the settings
      ansible.builtin.import_tasks: tasks/settings.yml

    - name: Select the platform
      ansible.builtin.import_tasks: tasks/platform.yml
      when: kube_context is not defined

    - name: Change the number of nodes  # noqa: var-naming[no-role-prefix]
      ansible.builtin.import_role:
        name: ../../roles/operations
        tasks_from: scale
      vars:  # no default, because a forgotten option would delete nodes
        lab_nodes: "{{ undef('Choose the number of nodes with -e lab_nodes=5') }}"
