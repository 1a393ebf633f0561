---
# Replaces the lab's kind cluster or, with lab_converge, keeps it. Other platforms skip this.
- name: Create the cluster
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab.environment | default({}) }}"
  tags: cluster
  roles:
    - role: ../../roles/decide  # sets `lab`, or stops before the first change
      decide_step: cluster
    - role: ../../roles/registry  # starts the container from which the cluster pulls its images
    - role: ../../roles/teardown  # saves the old cluster's data and deletes it, unless it is kept
    - role: ../../roles/kind_cluster  # creates a new cluster, or resumes the kept one
    - role: ../../roles/namespace  # creates the lab's namespace in a new cluster, so that `helm install` works alone
