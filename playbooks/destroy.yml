---
# Keeps the collected logs in artifacts/, and the tools, which `make clean` deletes.
- name: Remove the lab
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab.environment | default({}) }}"
  tags: destroy
  roles:
    - role: ../../roles/decide  # sets `lab`; ends the step on a refusal, with --check, or if it has no work
      decide_step: destroy
    - role: ../../roles/teardown  # saves the data in artifacts/, and deletes the nodes or their kind cluster
    - role: ../../roles/destroy  # removes the images, the generated files and the registry
