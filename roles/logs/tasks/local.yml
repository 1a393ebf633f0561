---
- name: Check that logs exist
  ansible.builtin.assert:
    that: (logs_local_dir ~ '/cluster.yaml') is exists
    fail_msg: >-
      logs: expected the logs of local nodes in {{ logs_local_dir }}, found none. First run
      `ansible-playbook playbooks/deploy.yml playbooks/scenario.yml`.
    quiet: true

- name: Copy the logs, and write the settings and versions
  ansible.builtin.shell:
    cmd: |
      set -e
      mkdir -p {{ logs_to }}/cluster
      cp {{ logs_from }}/*.log {{ logs_to }}
      [ ! -e {{ logs_from }}/history.jsonl ] || cp {{ logs_from }}/history.jsonl {{ logs_to }}
      [ ! -e {{ logs_from }}/faults ] || cp {{ logs_from }}/faults/* {{ logs_to }}
      cp {{ logs_from }}/cluster.yaml {{ logs_to }}/cluster/values.yaml
      {{ ansible_playbook_python | quote }} -m pip list > {{ logs_to }}/cluster/versions.txt 2>&1
  changed_when: true
  vars:
    logs_from: "{{ logs_local_dir | quote }}"
    logs_to: "{{ logs_dir | quote }}"
