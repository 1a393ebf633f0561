---
# Replaces the lab's kind cluster or, with lab_converge, keeps it. On other platforms, it has no work.
- name: Create the cluster
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab.environment | default({}) }}"
  tags: cluster
  roles:
    - role: ../../roles/decide  # sets `lab`; ends the step on a refusal, with --check, or if it has no work
      decide_step: cluster
    - role: ../../roles/registry  # starts the container from which the cluster pulls its images
    - role: ../../roles/teardown  # saves the old cluster's data in artifacts/ and deletes it, if `lab` says so
    - role: ../../roles/kind_cluster  # creates a new cluster, or resumes the kept one
    - role: ../../roles/namespace  # creates the lab's namespace in a new cluster, so that `helm install` works alone
