---
# `-e experiment=NAME` selects one for the lab's nodes. With SERVER, all experiments test that server.
- name: Run the experiment
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab.environment | default({}) }}"
  tags: experiment
  roles:
    - role: ../../roles/decide  # sets `lab`; ends the step on a refusal, with --check, or if it has no work
      decide_step: experiment
    - role: ../../roles/experiment
