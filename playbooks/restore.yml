---
# `-e backup=monday.backup -e lab_namespace=restored` restores the backup into a new cluster in that namespace.
# Local nodes have no namespaces, so they are replaced, as deploy.yml replaces them.
- name: Restore a backup
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab_environment | default({}) }}"
  tags: restore
  vars: {lab_step: restore}
  tasks:
    - name: Select the target
      ansible.builtin.import_tasks: tasks/target.yml

    - name: Restore a backup
      ansible.builtin.import_role:
        name: ../../roles/operations
        tasks_from: restore
      when: operations_context != ""

    - name: Restore a backup into local nodes
      when: operations_context == ""
      block:
        - name: Check the backup
          ansible.builtin.import_role:
            name: ../../roles/operations
            tasks_from: check_backup

        - name: Start local nodes
          ansible.builtin.include_role:
            name: ../../roles/local_cluster
          vars:
            local_cluster_backup: "{{ operations_restored_file }}"
            local_cluster_converge: false
