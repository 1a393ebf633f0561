---
- name: Read the release
  ansible.builtin.import_tasks: find.yml

- name: Check that the release exists
  ansible.builtin.assert:
    that: operations_set | length > 0
    fail_msg: >-
      Expected the release {{ operations_release }} in namespace {{ operations_namespace }} of
      {{ operations_context }}, found none. Select it with -e kube_context=…, -e lab_namespace=… and
      -e lab_release=….
    quiet: true
