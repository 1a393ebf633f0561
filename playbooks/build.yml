---
- name: Build the images
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab_environment | default({}) }}"
  tags: build
  vars: {lab_step: build}
  tasks:
    - name: Select the target
      ansible.builtin.import_tasks: tasks/target.yml

    - name: Explain why the step is skipped
      ansible.builtin.debug:
        msg: Local nodes do not need images.
      when: lab_platform_used == "local" and "build" in ansible_run_tags

    - name: Skip the step for local nodes
      ansible.builtin.meta: end_host
      when: lab_platform_used == "local"
      tags: always

    - name: Build both images
      ansible.builtin.import_role:
        name: ../../roles/images

    - name: Start the local registry  # included, because it sets registry_state
      ansible.builtin.include_role:
        name: ../../roles/registry
      when: lab_platform_used == "kind" and registry_state is not defined

    - name: Push the images
      ansible.builtin.import_role:
        name: ../../roles/images
        tasks_from: push

    - name: Check that your server's images build  # before the old cluster is deleted; the experiment reuses the layers
      ansible.builtin.include_role:
        name: ../../roles/experiment
        tasks_from: check
      vars:
        experiment_build_for: "{{ lab_platform_registry }}"
      when: lab_server != "" and kind_cluster_plan | default("") == "replace" and not ansible_check_mode
