---
- name: Create the cluster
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

    - name: Create the kind cluster
      ansible.builtin.include_role:
        name: "{{ lab_roles }}/kind_cluster"
      when: lab_platform_used == "kind"

    - name: Create the lab's namespace  # the context's default, which `helm install` needs
      ansible.builtin.include_role:
        name: "{{ lab_roles }}/raft_release"
        tasks_from: namespace
      when: raft_release_new_cluster and not ansible_check_mode

    - name: Explain why the step is skipped
      ansible.builtin.debug:
        msg: The {{ lab_platform_used }} platform does not need a kind cluster.
      when: lab_platform_used != "kind" and "cluster" in ansible_run_tags
