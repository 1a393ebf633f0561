---
- name: Read the status of the local nodes
  ansible.builtin.command:
    argv: "{{ scenario_raftctl + ['--config=' ~ scenario_local_dir ~ '/client.yaml', 'status'] }}"
    chdir: "{{ scenario_source_dir }}"
  register: scenario_nodes
  changed_when: false
  failed_when: false

- name: Check that the nodes are running
  ansible.builtin.assert:
    # Exit code 3: no node responded. The client itself reports an invalid configuration.
    that: (scenario_local_dir ~ '/client.yaml') is exists and scenario_nodes.rc != 3
    fail_msg: >-
      scenario: expected running nodes in {{ scenario_local_dir }}, found none. Start them with
      `ansible-playbook {{ lab_playbooks }}/deploy.yml`. Another run in this checkout also stops them.
      {{ scenario_nodes.stderr | trim }}
    quiet: true
