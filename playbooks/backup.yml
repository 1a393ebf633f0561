---
# Specify the file with `-e backup=monday.backup`.
- name: Back up the data
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab.environment | default({}) }}"
  tags: backup
  roles:
    - role: ../../roles/decide  # sets `lab`; ends the step on a refusal, with --check, or if it has no work
      decide_step: backup
    - role: ../../roles/backup
