---
# Builds and pushes the images of the server and the client, if their sources have changed. Local nodes skip this.
- name: Build the images
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab.environment | default({}) }}"
  tags: build
  roles:
    - role: ../../roles/decide  # sets `lab`, or stops before the first change
      decide_step: build
    - role: ../../roles/registry  # only beside kind
    - role: ../../roles/images
