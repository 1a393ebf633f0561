---
- name: Inject faults
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab_environment | default({}) }}"
  tags: scenario
  vars:
    lab_step: scenario
    lab_after_interruption: &after_interruption >-
      The nodes are still running, and the lab is clearing its faults. The lab's playbook destroy.yml removes them.
  tasks:
    - name: Select the target
      ansible.builtin.import_tasks: tasks/target.yml

    - name: Discard the previous run's pass
      ansible.builtin.import_role:
        name: ../../roles/validate
        tasks_from: forget

    - name: Inject faults, and stop the local nodes if the client cannot run
      when: not ansible_check_mode
      block:
        - name: Run the fault scenario
          ansible.builtin.import_role:
            name: ../../roles/scenario
            tasks_from: faults
      always:
        - name: Stop the local nodes
          ansible.builtin.import_role:
            name: ../../roles/local_cluster
            tasks_from: stop
          when:
            - lab_stops_nodes
            - scenario_goes_on is not defined or not (scenario_goes_on or lab_collects_next | default(false))

    - name: Describe the change
      ansible.builtin.debug:
        msg: Would inject faults, write keys of the lab's own, and run the client.
      changed_when: true
      when: ansible_check_mode

- name: Run the client
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab_environment | default({}) }}"
  tags: scenario
  vars:
    lab_step: scenario
    lab_after_interruption: *after_interruption
  tasks:
    - name: Run the client and stop the local nodes
      when: scenario_goes_on | default(false)
      block:
        - name: Run the client
          ansible.builtin.import_role:
            name: ../../roles/scenario
            tasks_from: client
      always:
        - name: Stop the local nodes
          ansible.builtin.import_role:
            name: ../../roles/local_cluster
            tasks_from: stop
          when: lab_stops_nodes and not lab_collects_next | default(false)
