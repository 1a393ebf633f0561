---
- name: Check that this checkout has no kind cluster
  ansible.builtin.assert:
    that: not (kind_cluster_build_dir ~ "/kind.yaml") is exists
    fail_msg: >-
      The lab is a kind cluster, which cannot be removed without Docker. Make `docker version` work, then run
      `make destroy` again.
    quiet: true
