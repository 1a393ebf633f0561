---
- name: Read the state of the kind cluster
  ansible.builtin.command:
    argv: [docker, inspect, "--format={{ '{{.State.Status}}' }}", "{{ lab_platform_cluster }}-control-plane"]
  register: lab_platform_state
  changed_when: false
  failed_when: false
  check_mode: false

- name: Check that the kind cluster is running
  ansible.builtin.assert:
    that: lab_platform_state.stdout == "running"
    fail_msg: >-
      This run omits the step `cluster`, but the kind cluster {{ lab_platform_cluster }} is not running
      ({{ lab_platform_state.stdout or 'not found' }}). Run the same command without SKIP_TAGS, --skip-tags or --tags.
    quiet: true
