---
# Runs the code that the lab deploys on a simulated clock.
- name: Run the safety tests
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab.environment | default({}) }}"
  tags: simulate
  roles:
    - role: ../../roles/decide  # sets `lab`; ends the step on a refusal, with --check, or if it has no work
      decide_step: simulate
    - role: ../../roles/simulate
