---
- name: Check that logs exist
  ansible.builtin.assert:
    that: (logs_local_dir ~ '/cluster.yaml') is exists
    fail_msg: >-
      logs: expected the logs of local nodes in {{ logs_local_dir }}, found none. First run
      `ansible-playbook {{ lab_playbooks }}/deploy.yml {{ lab_playbooks }}/scenario.yml`.
    quiet: true

- name: Save the logs and the cluster state  # evidence.json describes the files
  ansible.builtin.command:
    argv: ["{{ ansible_playbook_python }}", -m, raftlab.evidence.local, "{{ logs_local_dir }}", "{{ logs_dir }}"]
  changed_when: true
