---
- name: Start the drill
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab_environment | default({}) }}"
  tags: drill
  vars: {lab_step: drill}
  tasks:
    - name: Select the target
      ansible.builtin.import_tasks: tasks/target.yml

    - name: Set up the problem, and show what an operator sees
      ansible.builtin.import_role:
        name: ../../roles/drill
      when: not ansible_check_mode

    - name: Describe the change
      ansible.builtin.debug:
        msg: "Would start the drill {{ drill_name }}."
      changed_when: true
      when: ansible_check_mode
