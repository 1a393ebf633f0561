---
# Steers the nodes into the situations that expose a broken Raft, and then runs the test client.
- name: Inject faults and run the client
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab.environment | default({}) }}"
  tags: scenario
  vars:
    lab_after_interruption: >-
      The nodes are still running, and the lab is clearing its faults. The lab's playbook destroy.yml removes them.
  roles:
    - role: ../../roles/decide  # sets `lab`; ends the step on a refusal, with --check, or if it has no work
      decide_step: scenario
    - role: ../../roles/scenario
