---
# `-e backup=monday.backup -e lab_namespace=restored` restores the backup into a new cluster in that namespace.
# Local nodes have no namespaces, so they are replaced, as deploy.yml replaces them.
- name: Restore a backup
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab.environment | default({}) }}"
  tags: restore
  roles:
    - role: ../../roles/decide  # sets `lab`; ends the step on a refusal, with --check, or if it has no work
      decide_step: restore
    - role: ../../roles/restore  # makes a backup from a copy of volumes, and restores it into a release
    - role: ../../roles/teardown  # saves the old nodes' data, and deletes them
      when: lab.platform == "local"
    - role: ../../roles/local_cluster  # starts new ones from the backup
      local_cluster_backup: "{{ lab.backup }}"
      when: lab.platform == "local"
