---
# Returns while kind creates the cluster. cluster.yml waits for it.
- name: Start creating the cluster
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab_environment | default({}) }}"
  tags: cluster
  tasks:
    - name: Load the settings
      ansible.builtin.import_tasks: tasks/settings.yml

    - name: Select the platform
      ansible.builtin.include_role:
        name: "{{ lab_roles }}/lab_platform"
      when: lab_platform_used is not defined

    - name: Start the local registry
      ansible.builtin.include_role:
        name: "{{ lab_roles }}/registry"
      when: lab_platform_used == "kind" and registry_state is not defined

    - name: Start the kind cluster
      ansible.builtin.include_role:
        name: "{{ lab_roles }}/kind_cluster"
        tasks_from: start
      when: lab_platform_used == "kind"
