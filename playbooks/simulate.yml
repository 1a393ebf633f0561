---
- name: Run the safety tests
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab_environment | default({}) }}"
  tags: simulate
  vars: {lab_step: simulate, lab_description: the simulators}
  tasks:
    - name: Select the target
      ansible.builtin.import_tasks: tasks/target.yml

    - name: Run the safety tests
      ansible.builtin.import_role:
        name: ../../roles/simulate
      when: not ansible_check_mode
