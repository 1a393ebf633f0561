---
# Uses this checkout's chart, and the values in `lab_chart_values`.
# filter_plugins/lab_images.py selects the images.
- name: Upgrade the release
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab_environment | default({}) }}"
  tags: upgrade
  vars: {lab_step: upgrade}
  tasks:
    - name: Select the target
      ansible.builtin.import_tasks: tasks/target.yml

    - name: Upgrade the release
      ansible.builtin.import_role:
        name: ../../roles/operations
        tasks_from: upgrade
      vars:
        lab_applied_values: "{{ lab_given_values }}"  # the release keeps its values, so a default can be a change
        operations_unreachable_registry: "{{ lab_image_inputs | lab_unreachable_registry }}"
