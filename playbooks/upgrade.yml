---
# Uses this checkout's chart, and the values in `lab_chart_values`.
# inventory/group_vars/lab/target.yml selects the images.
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
        # Only the lab's kind cluster has the default registry. raft_release_values omits a mere copy of that default.
        operations_unreachable_registry: >-
          {{ lab_default_values.image.registry
             if lab_operates_with_own_chart and lab_target_registry != lab_default_values.image.registry
                and raft_release_values.image.registry is not defined else '' }}
