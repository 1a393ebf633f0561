---
- name: Check the owner of the namespace  # included, because local nodes do not need that role
  ansible.builtin.include_role:
    name: ../../roles/raft_release
    tasks_from: check_owner

- name: Check whether the release exists
  ansible.builtin.command:
    argv: "{{ scenario_helm + ['status', scenario_release] }}"
  register: scenario_found
  changed_when: false
  failed_when: false

- name: Check that the release exists
  ansible.builtin.assert:
    that: scenario_found.rc == 0
    fail_msg: >-
      scenario: expected the release {{ scenario_release }} in namespace {{ scenario_namespace }} of
      {{ scenario_context }}, found: {{ scenario_found.stderr | trim }}. Install it with
      `ansible-playbook {{ lab_playbooks }}/deploy.yml`.
    quiet: true
