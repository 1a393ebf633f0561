---
# Deletes nothing, and returns while a new or resumed cluster boots. cluster.yml waits for it.
- name: Prepare the cluster
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab_environment | default({}) }}"
  tags: cluster
  vars: {lab_step: cluster}
  tasks:
    - name: Select the target
      ansible.builtin.import_tasks: tasks/target.yml

    - name: Skip the step unless the platform is kind
      ansible.builtin.meta: end_host
      when: lab_platform_used != "kind"
      tags: always

    - name: Start the local registry
      ansible.builtin.import_role:
        name: ../../roles/registry

    - name: Start the kind cluster
      ansible.builtin.import_role:
        name: ../../roles/kind_cluster
        tasks_from: start
