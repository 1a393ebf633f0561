---
- name: Create the cluster
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab_environment | default({}) }}"
  tags: cluster
  vars: {lab_step: cluster}
  tasks:
    - name: Select the target
      ansible.builtin.import_tasks: tasks/target.yml

    - name: Explain why the step is skipped
      ansible.builtin.debug:
        msg: The {{ lab_platform_used }} platform does not need a kind cluster.
      when: lab_platform_used != "kind" and "cluster" in ansible_run_tags

    - name: Skip the step unless the platform is kind
      ansible.builtin.meta: end_host
      when: lab_platform_used != "kind"
      tags: always

    - name: Start the local registry  # included, because it sets registry_state
      ansible.builtin.include_role:
        name: ../../roles/registry
      when: registry_state is not defined

    - name: Check what the deployment needs, if --tags has omitted the steps that do so
      when: lab_deploys_next | default(false) and kind_cluster_plan | default("") == "replace"
      block:
        - name: Check the values for the chart
          ansible.builtin.include_role:
            name: ../../roles/raft_release
            tasks_from: check_values
          when: raft_release_checked is not defined

        - name: Find the images
          ansible.builtin.include_role:
            name: ../../roles/images
            tasks_from: find
          when: images_tag is not defined

    - name: Create the kind cluster, or replace the previous run's
      ansible.builtin.import_role:
        name: ../../roles/kind_cluster

    - name: Create the lab's namespace  # the context's default, which `helm install` needs
      ansible.builtin.import_role:
        name: ../../roles/raft_release
        tasks_from: namespace
      when: raft_release_new_cluster and not ansible_check_mode
