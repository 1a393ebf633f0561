---
# Runs a client that injects no faults and removes its keys, collects the logs, and judges that period.
# `-e kube_context=… -e lab_namespace=… -e lab_release=…` selects a release other than the lab's.
- name: Check the release
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab.environment | default({}) }}"
  tags: check
  roles:
    - role: ../../roles/decide  # sets `lab`; ends the step on a refusal, with --check, or if it has no work
      decide_step: check
    - role: ../../roles/logs
      logs_runs_client: true
    - role: ../../roles/validate
      validate_ends_the_lab: false
