---
# Specify the file with `-e backup=monday.backup`.
- name: Back up the data
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab.environment | default({}) }}"
  tags: backup
  roles:
    - role: ../../roles/decide  # sets `lab`, or stops before the first change
      decide_step: backup
    - role: ../../roles/backup
