---
- name: Start the nodes
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab_environment | default({}) }}"
  tags: deploy
  vars: {lab_step: deploy}
  tasks:
    - name: Select the target
      ansible.builtin.import_tasks: tasks/target.yml

    - name: Install the chart
      ansible.builtin.include_role:
        name: ../../roles/raft_release
      when: lab_platform_used != "local"

    - name: Start local nodes
      ansible.builtin.include_role:
        name: ../../roles/local_cluster
      when: lab_platform_used == "local"

    - name: Discard the previous run's pass
      ansible.builtin.import_role:
        name: ../../roles/validate
        tasks_from: forget
      when: not lab_is_up_to_date

    - name: Keep the previous run's result
      ansible.builtin.import_role:
        name: ../../roles/logs
        tasks_from: restore_latest
      when: lab_has_passed

    - name: Explain why the client is skipped
      ansible.builtin.debug:
        msg: >-
          The nodes are up to date and have already passed the tests. To test them again, add `--tags
          scenario,collect_logs,validate`.
      when: lab_has_passed
