---
- name: Check that the release is on Kubernetes
  ansible.builtin.assert:
    that: operations_context | length > 0
    fail_msg: >-
      Expected a release on Kubernetes, found a lab with local processes. Use `raftctl` for those, or select a context
      from `kubectl config get-contexts` with -e kube_context=NAME.
    quiet: true

- name: Read the release
  ansible.builtin.command:
    argv: "{{ operations_kubectl + ['get', 'statefulset', '--selector=' ~ operations_labels, '--output=json'] }}"
  register: operations_found
  changed_when: false
  check_mode: false
