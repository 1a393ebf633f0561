---
# Builds and pushes the images of the server and the client, if their sources have changed. Local nodes need none.
- name: Build the images
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab.environment | default({}) }}"
  tags: build
  roles:
    - role: ../../roles/decide  # sets `lab`; ends the step on a refusal, with --check, or if it has no work
      decide_step: build
    - role: ../../roles/registry  # only beside kind
    - role: ../../roles/images
