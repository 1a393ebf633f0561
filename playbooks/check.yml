---
# Runs a client that injects no faults and removes its keys, collects the logs, and judges that period.
# `-e kube_context=… -e lab_namespace=… -e lab_release=…` selects a release other than the lab's.
- name: Check the release
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab_environment | default({}) }}"
  tags: check
  vars: {lab_step: check}
  tasks:
    - name: Select the target
      ansible.builtin.import_tasks: tasks/target.yml

    - name: Check that the release is on Kubernetes
      ansible.builtin.assert:
        that: logs_platform != "local"
        fail_msg: >-
          Expected a release on Kubernetes, found a lab with local processes. Test those with `ansible-playbook
          {{ (lab_root ~ '/site.yml') | relpath | quote }}`, or select a context from `kubectl config get-contexts`
          with -e kube_context=NAME.
        quiet: true

    - name: Run the client and collect the logs
      ansible.builtin.import_role:
        name: ../../roles/logs
      vars:
        logs_run_client: true
        logs_repeat: ""  # the collector records this playbook's command
      when: not ansible_check_mode

    - name: Check the logs and write the report
      ansible.builtin.import_role:
        name: ../../roles/validate
        tasks_from: judge
      when: not ansible_check_mode

    - name: Describe the change
      ansible.builtin.debug:
        msg: "Would run a client against the release {{ lab_release }}, and check the logs of that period."
      changed_when: true
      when: ansible_check_mode
