---
- name: Collect the logs
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab_environment | default({}) }}"
  tags: collect_logs
  vars:
    lab_step: collect_logs
    lab_after_interruption: Any nodes that were running still are.
  tasks:
    - name: Select the target
      ansible.builtin.import_tasks: tasks/target.yml

    # Running nodes can be asked whether the cluster works. The logs of a slow shutdown look like an outage.
    - name: Collect the logs, and then stop the local nodes that this run has tested
      when: not ansible_check_mode
      block:
        - name: Collect the logs and the cluster state
          ansible.builtin.import_role:
            name: ../../roles/logs
      always:
        - name: Stop the local nodes
          ansible.builtin.import_role:
            name: ../../roles/local_cluster
            tasks_from: stop
          when: lab_has_tested | default(false) and lab_stops_nodes

    - name: Describe the change
      ansible.builtin.debug:
        msg: "Would copy the logs to a new directory in {{ lab_artifacts_dir }}."
      changed_when: true
      when: ansible_check_mode
