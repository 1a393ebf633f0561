---
# Specify the file with `-e backup=monday.backup`.
- name: Back up the data
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab_environment | default({}) }}"
  tags: backup
  vars: {lab_step: backup}
  tasks:
    - name: Select the target
      ansible.builtin.import_tasks: tasks/target.yml

    - name: Back up the data
      ansible.builtin.import_role:
        name: ../../roles/operations
        tasks_from: backup
