---
- name: Check the logs
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab_environment | default({}) }}"
  tags: validate
  vars: {lab_step: validate, lab_description: "the logs in {{ validate_dir | relpath }}"}
  tasks:
    - name: Select the target
      ansible.builtin.import_tasks: tasks/target.yml

    - name: Check the logs and write the report
      ansible.builtin.import_role:
        name: ../../roles/validate
      when: not ansible_check_mode

    - name: Describe the change
      ansible.builtin.debug:
        msg: Would check the logs, and write verdict.json and report.html.
      changed_when: true
      when: ansible_check_mode
