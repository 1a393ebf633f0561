---
# Copies the logs to a new directory in artifacts/, and links artifacts/latest to it.
- name: Collect the logs
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab.environment | default({}) }}"
  tags: collect_logs
  vars:
    lab_after_interruption: Any nodes that were running still are.
  roles:
    - role: ../../roles/decide  # sets `lab`; ends the step on a refusal, with --check, or if it has no work
      decide_step: collect_logs
    - role: ../../roles/logs
