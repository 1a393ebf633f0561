---
# Judges the logs in artifacts/latest, and writes verdict.json and report.html.
- name: Check the logs
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab.environment | default({}) }}"
  tags: validate
  roles:
    - role: ../../roles/decide  # sets `lab`; ends the step on a refusal, with --check, or if it has no work
      decide_step: validate
    - role: ../../roles/validate
