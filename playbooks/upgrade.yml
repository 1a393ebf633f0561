---
# Uses this checkout's chart and latest images, and the values in `lab_chart_values`.
- name: Upgrade the release
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab_environment | default({}) }}"
  tags: upgrade
  tasks:
    - name: Load the settings
      ansible.builtin.import_tasks: tasks/settings.yml

    - name: Select the platform
      ansible.builtin.include_role:
        name: "{{ lab_roles }}/lab_platform"
      when: lab_platform_used is not defined and kube_context is not defined

    - name: Find the images
      ansible.builtin.include_role:
        name: "{{ lab_roles }}/images"
        tasks_from: find
      when: images_tag is not defined and lab_platform_used | default('') == "kind"

    - name: Upgrade the release
      ansible.builtin.include_role:
        name: "{{ lab_roles }}/operations"
        tasks_from: upgrade
