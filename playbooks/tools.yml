---
# For `make tools`. preflight.yml does the same if the lab needs them.
- name: Install the tools
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab.environment | default({}) }}"
  tags: tools
  roles:
    - role: ../../roles/decide  # sets `lab`; ends the step on a refusal, with --check, or if it has no work
      decide_step: tools
    - role: ../../roles/tools
