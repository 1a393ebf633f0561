---
# `-e experiment=NAME` selects one for the lab's nodes. With SERVER, all experiments test that server.
- name: Run the experiment
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab.environment | default({}) }}"
  tags: experiment
  roles:
    - role: ../../roles/decide  # sets `lab`, or stops before the first change
      decide_step: experiment
    - role: ../../roles/experiment
