---
# `-e drill=NAME` sets up a problem, and shows what an operator sees.
- name: Start the drill
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab.environment | default({}) }}"
  tags: drill
  roles:
    - role: ../../roles/decide  # sets `lab`, or stops before the first change
      decide_step: drill
    - role: ../../roles/drill
