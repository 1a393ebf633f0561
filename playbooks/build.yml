---
- name: Build the images
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab_environment | default({}) }}"
  tags: build
  tasks:
    - name: Load the settings
      ansible.builtin.import_tasks: tasks/settings.yml

    - name: Select the platform
      ansible.builtin.include_role:
        name: "{{ lab_roles }}/lab_platform"
      when: lab_platform_used is not defined

    - name: Build both images
      ansible.builtin.include_role:
        name: "{{ lab_roles }}/images"
      when: lab_platform_used != "local"

    - name: Start the local registry
      ansible.builtin.include_role:
        name: "{{ lab_roles }}/registry"
      when: lab_platform_used == "kind" and registry_state is not defined

    - name: Push the images
      ansible.builtin.include_role:
        name: "{{ lab_roles }}/images"
        tasks_from: push
      when: lab_platform_used != "local"

    - name: Explain why the step is skipped
      ansible.builtin.debug:
        msg: Local nodes do not need images.
      when: lab_platform_used == "local" and "build" in ansible_run_tags
