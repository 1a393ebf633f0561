---
# Deletes the cluster that start_cluster.yml has found, and returns while the new one boots. cluster.yml waits for it.
- name: Delete the old cluster
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab_environment | default({}) }}"
  tags: cluster
  vars: {lab_step: cluster}
  tasks:
    - name: Select the target
      ansible.builtin.import_tasks: tasks/target.yml

    - name: Replace the previous run's cluster  # included, because it sets kind_cluster_plan
      ansible.builtin.include_role:
        name: ../../roles/kind_cluster
        tasks_from: replace
      when: kind_cluster_configured is defined and kind_cluster_plan == "replace"
