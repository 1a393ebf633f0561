---
# Checks every input that needs no build, because later steps delete the previous lab.
- name: Check this machine
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab.environment | default({}) }}"
  roles:
    - role: ../../roles/decide  # sets `lab`; ends the step on a refusal, with --check, or if it has no work
      decide_step: preflight
      tags: always  # in site.yml, it also notes which steps --tags has selected
    - role: ../../roles/tools  # installs kind, helm and kubectl if they are missing
      tags: preflight
