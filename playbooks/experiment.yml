---
- name: Run the experiment
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab_environment | default({}) }}"
  tags: experiment
  vars: {lab_step: experiment}
  tasks:
    - name: Select the target
      ansible.builtin.import_tasks: tasks/target.yml

    - name: Run the experiment, collect the logs and check them
      ansible.builtin.include_role:
        name: ../../roles/experiment
      when: not ansible_check_mode

    - name: Describe the change
      ansible.builtin.debug:
        msg: "Would run the experiment {{ experiment_name }}."
      changed_when: true
      when: ansible_check_mode
