---
# `make publish REGISTRY=…` pushes both images to your registry and writes a chart that uses them to build/.
- name: Publish the images and the chart
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab.environment | default({}) }}"
  tags: publish
  roles:
    - role: ../../roles/decide  # sets `lab`; ends the step on a refusal, with --check, or if it has no work
      decide_step: publish
    - role: ../../roles/tools
    - role: ../../roles/images
      tags: images  # a release skips this, and its chart then uses the version as the images' tag
    - role: ../../roles/publish
