---
# `make publish REGISTRY=…` pushes both images to your registry and writes a chart that uses them to build/.
- name: Publish the images and the chart
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab_environment | default({}) }}"
  tags: publish
  vars: {lab_step: publish, lab_description: "the registry {{ publish_registry }}"}
  tasks:
    - name: Select the target
      ansible.builtin.import_tasks: tasks/target.yml
      vars:
        lab_later_steps: [build]
        images_registry: "{{ lab_registry }}"
        images_platform: "{{ lab_remote_platform }}"

    - name: Check the requirements
      ansible.builtin.import_role:
        name: ../../roles/publish
        tasks_from: check

    - name: Install missing tools
      ansible.builtin.import_role:
        name: ../../roles/tools
      vars:
        tools_only: [helm]

    - name: Publish the images
      tags: images  # a release skips this, and its chart then uses the version as the images' tag
      block:
        - name: Build the images
          ansible.builtin.import_role:
            name: ../../roles/images
          vars: &registry
            images_registry: "{{ lab_registry }}"
            images_platform: "{{ lab_remote_platform }}"

        - name: Push the images
          ansible.builtin.import_role:
            name: ../../roles/images
            tasks_from: push
          vars: *registry

        - name: Show the platform
          ansible.builtin.debug:
            msg: >-
              The images are for {{ lab_remote_platform or 'linux/' ~ lab_platform_architecture }}.
              DOCKER_DEFAULT_PLATFORM selects another platform.

    - name: Package the chart
      ansible.builtin.import_role:
        name: ../../roles/publish
      when: not ansible_check_mode

    - name: Describe the change
      ansible.builtin.debug:
        msg: "Would package the chart in {{ lab_build_dir }}."
      changed_when: true
      when: ansible_check_mode
