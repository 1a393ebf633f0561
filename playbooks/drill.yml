---
# `-e drill=NAME` sets up a problem, and shows what an operator sees.
- name: Start the drill
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab.environment | default({}) }}"
  tags: drill
  roles:
    - role: ../../roles/decide  # sets `lab`; ends the step on a refusal, with --check, or if it has no work
      decide_step: drill
    - role: ../../roles/drill
