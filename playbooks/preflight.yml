---
# Checks every input that can be checked without a build, because later steps delete the previous lab.
- name: Check this machine
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab_environment | default({}) }}"
  tags: preflight
  vars: {lab_step: preflight}
  tasks:
    - name: Check the tags
      ansible.builtin.assert:
        that: lab_unknown_tags | length == 0
        fail_msg: >-
          Unknown tag: {{ lab_unknown_tags | join(' or ') }}. The valid tags are {{ lab_steps | join(', ') }}.
        quiet: true
      vars:
        lab_unknown_tags: "{{ ansible_run_tags | reject('in', lab_steps + ['all', 'always', 'tagged', 'untagged']) }}"
      tags: always

    - name: Select the target
      ansible.builtin.import_tasks: tasks/target.yml

    - name: Evaluate the environment and the steps once  # otherwise later tasks compile their templates again
      ansible.builtin.set_fact:
        lab_environment: "{{ lab_environment }}"
        lab_selected_steps: "{{ lab_selected_steps }}"

    - name: Check that the lab has its own cluster for your manifests
      ansible.builtin.assert:
        that: lab_platform_used == "kind"
        fail_msg: >-
          SERVER: {{ lab_server }} has manifests. This needs Docker, because the lab applies them only in its own kind
          cluster, but {{ lab_platform_engine_error | default('lab_platform is ' ~ lab_platform) }}. Start Docker, and
          use LAB_PLATFORM=kind.
        quiet: true
      when:
        - lab_server != ""
        - lookup('ansible.builtin.file', lab_server | realpath) is search('(?m)^manifests\s*:')

    - name: Check that the log directory is unused
      ansible.builtin.import_role:
        name: ../../roles/logs
        tasks_from: check

    - name: Check your own Raft  # local nodes do that before they replace the old ones
      ansible.builtin.import_role:
        name: ../../roles/images
        tasks_from: check_raft
      when: lab_raft != "" and lab_platform_used != "local"

    - name: Install missing tools
      ansible.builtin.import_role:
        name: ../../roles/tools
      when: lab_tools_needed | bool

    - name: Check that the kind cluster runs, if no step starts it
      ansible.builtin.include_role:
        name: ../../roles/lab_platform
        tasks_from: check_running
      when:
        - lab_platform_used == "kind"
        - "'deploy' in lab_later_steps and 'cluster' not in lab_later_steps"

    - name: Name the values that local nodes ignore
      ansible.builtin.debug:
        msg: "Local nodes have no chart, so they ignore these lab_chart_values: {{ lab_ignored_values | join(', ') }}."
      when: lab_platform_used == "local" and lab_ignored_values | length > 0
      vars:
        lab_ignored_values: "{{ raft_release_values | lab_ignored_locally }}"

    - name: Check the values for the chart
      ansible.builtin.include_role:
        name: ../../roles/raft_release
        tasks_from: check_values
      when: lab_server == "" and lab_platform_used != "local"

    - name: Check your own server  # rendering its chart needs the tools
      ansible.builtin.include_role:
        name: ../../roles/experiment
        tasks_from: check
      when: lab_server != "" and lab_platform_used != "local"
