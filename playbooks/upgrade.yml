---
# Applies this checkout's chart, and the values in lab_chart_values, if they differ from the release's.
- name: Upgrade the release
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab.environment | default({}) }}"
  tags: upgrade
  roles:
    - role: ../../roles/decide  # sets `lab`; ends the step on a refusal, with --check, or if it has no work
      decide_step: upgrade
    - role: ../../roles/upgrade
