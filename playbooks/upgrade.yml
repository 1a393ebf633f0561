---
# Uses this checkout's chart and latest images, and the values in `lab_chart_values`.
- name: Upgrade the release
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab_environment | default({}) }}"
  tags: upgrade
  tasks:
    - name: Check the settings
      ansible.builtin.import_tasks: tasks/settings.yml
      vars:
        lab_step: upgrade

    - name: Select the platform
      ansible.builtin.import_tasks: tasks/platform.yml
      when: kube_context is not defined

    - name: Find the images  # included, because it sets images_tag
      ansible.builtin.include_role:
        name: ../../roles/images
        tasks_from: find
      when: images_tag is not defined and lab_platform_used | default('') == "kind"

    - name: Check the registry  # only the lab's kind cluster has the chart's default one
      ansible.builtin.import_role:
        name: ../../roles/operations
        tasks_from: check_registry
      when: lab_operates_with_own_chart and lab_reachable_registry != lab_default_values.image.registry
      vars:
        lab_applied_values: "{{ lab_given_values }}"
        operations_chosen_values: "{{ raft_release_values }}"  # without the defaults in a copy of values.yaml

    - name: Upgrade the release
      ansible.builtin.import_role:
        name: ../../roles/operations
        tasks_from: upgrade
      vars:
        lab_applied_values: "{{ lab_given_values }}"  # the release keeps its values, so a default can be a change
